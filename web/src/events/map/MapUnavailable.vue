<script setup lang="ts">
/** Shown if the map's scripts fail to load. Retrying reloads the page to get the current build. */
import { t } from "@/kit/language";

// The attributes are meant for the map. Only `class` is applied, to preserve the layout.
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
