<script setup lang="ts">
/** Opens the editor for a new event. */
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { mayOpen } from "@/teams/access";
</script>

<template>
  <RouterLink v-if="mayOpen('newEvent')" :to="{ name: 'newEvent' }" class="button main"
    ><AppIcon name="plus" />{{ t("nav.publish") }}</RouterLink
  >
</template>
