<script setup lang="ts">
/** Replaces the editor for a completed or cancelled event, and offers to duplicate the event. */
import EditorActions from "@/events/editor/actions/EditorActions.vue";
import type { EditorData } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";

const { start } = defineProps<{ start: EditorData }>();
</script>

<template>
  <div class="stack">
    <p class="notice">
      {{ t(start.event.status === "CANCELLED" ? "event.cancelledNotice" : "editor.notEditable") }}
    </p>
    <EditorActions
      :id="start.event.eventId ?? ''"
      :start="start"
      :is-draft="false"
      :is-owner="false"
    />
  </div>
</template>
