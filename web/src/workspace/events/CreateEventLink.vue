<script setup lang="ts">
/** Opens the editor for a new event. */
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
</script>

<template>
  <RouterLink :to="{ name: 'newEvent' }" class="button main"
    ><AppIcon name="plus" />{{ t("nav.publish") }}</RouterLink
  >
</template>
