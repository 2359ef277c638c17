<script setup lang="ts">
/** Buttons that duplicate, delete or cancel an event. */
import { useRouter } from "vue-router";
import DuplicateDialog from "@/events/editor/actions/DuplicateDialog.vue";
import RemoveEvent from "@/events/editor/actions/RemoveEvent.vue";
import type { EditorData } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForAllEvents } from "@/teams/acting";

const { id, start, isDraft, isOwner } = defineProps<{
  id: string;
  start: EditorData;
  isDraft: boolean;
  isOwner: boolean;
}>();
const emit = defineEmits<{ removed: [] }>();

const router = useRouter();
const isSuspended = useIsOrganizerSuspended();

async function leave(): Promise<void> {
  emit("removed");
  await router.push(
    isDraft
      ? { name: "organizerEvents", query: { tab: "drafts" } }
      : { name: "event", params: { id } },
  );
}
</script>

<template>
  <p class="row small">
    <DuplicateDialog
      v-if="start.event.eventId && canForAllEvents('edit-events') && !isSuspended"
      v-slot="duplicate"
      ><button
        type="button"
        class="button"
        :aria-disabled="duplicate.isBusy"
        @click="duplicate.start(id)"
      >
        {{ t("editor.duplicate") }}
      </button></DuplicateDialog
    >
    <RemoveEvent v-if="id && isOwner" :id="id" :is-draft="isDraft" @removed="leave" />
  </p>
</template>
