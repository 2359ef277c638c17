<script setup lang="ts">
/** Opens the editor for a new event. */
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { mayOpen } from "@/teams/access";

const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <RouterLink
    v-if="mayOpen('newEvent') && !isSuspended"
    :to="{ name: 'newEvent' }"
    class="button main"
    ><AppIcon name="plus" />{{ t("nav.publish") }}</RouterLink
  >
</template>
