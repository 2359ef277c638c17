<script setup lang="ts">
/** Copies an event into a new draft. */
import DuplicateDialog from "@/events/editor/actions/DuplicateDialog.vue";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForAllEvents } from "@/teams/acting";

const { event } = defineProps<{ event: Event }>();

const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <DuplicateDialog v-if="canForAllEvents('edit-events') && !isSuspended" v-slot="{ start, isBusy }"
    ><button type="button" class="chip" :aria-disabled="isBusy" @click="start(event.eventId)">
      {{ t("editor.duplicate") }}
    </button></DuplicateDialog
  >
</template>

<style scoped>
[aria-disabled="true"] {
  opacity: 0.55;
}
</style>
