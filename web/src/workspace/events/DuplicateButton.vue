<script setup lang="ts">
/** Copies an event into a new draft. */
import { useDuplicate } from "@/events/editor/actions/duplicate";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForAllEvents } from "@/teams/acting";

const { event } = defineProps<{ event: Event }>();

const { mutate: duplicate, isLoading } = useDuplicate();
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <button
    v-if="canForAllEvents('edit-events') && !isSuspended"
    type="button"
    class="chip"
    :aria-disabled="isLoading"
    @click="!isLoading && duplicate(event)"
  >
    {{ t("editor.duplicate") }}
  </button>
</template>

<style scoped>
[aria-disabled="true"] {
  opacity: 0.55;
}
</style>
