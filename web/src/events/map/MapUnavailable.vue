<script setup lang="ts">
/** Stands in for a map whose scripts did not come; after a deployment only a new page knows them. */
import { t } from "@/kit/language";

// They are the map's; only its place on the page is taken over.
defineOptions({ inheritAttrs: false });
</script>

<template>
  <div :class="$attrs.class">
    <p class="notice" role="status">
      {{ t("map.unavailable") }} <a href="">{{ t("retry") }}</a>
    </p>
  </div>
</template>

<style scoped>
div {
  border-radius: var(--radius-large);
  background: var(--sunken);
}
</style>
