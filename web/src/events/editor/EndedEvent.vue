<script setup lang="ts">
/** Says that an event is over or cancelled, and offers to do it again. */
import EditorActions from "@/events/editor/actions/EditorActions.vue";
import type { Start } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";

const { start } = defineProps<{ start: Start }>();
</script>

<template>
  <div class="stack">
    <p class="notice">
      {{ t(start.event.status === "CANCELLED" ? "event.cancelledLong" : "editor.over") }}
    </p>
    <EditorActions
      :id="start.event.eventId ?? ''"
      :start="start"
      :is-draft="false"
      :is-owner="false"
    />
  </div>
</template>
