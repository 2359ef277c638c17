<script setup lang="ts">
/** Says that an event is over or cancelled, and offers to do it again. */
import EditorActions from "@/events/editor/actions/EditorActions.vue";
import type { Start } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";
import RefundDue from "@/ticketing/sales/RefundDue.vue";
import { userId } from "@/users/session";

const { start } = defineProps<{ start: Start }>();
</script>

<template>
  <div class="stack">
    <p class="notice">
      {{ t(start.event.status === "CANCELLED" ? "event.cancelledLong" : "editor.over") }}
    </p>
    <RefundDue
      v-if="start.event.status === 'CANCELLED' && start.event.creatorId === userId"
      :event-id="start.event.eventId ?? ''"
    />
    <EditorActions
      :id="start.event.eventId ?? ''"
      :start="start"
      :is-draft="false"
      :is-owner="false"
    />
  </div>
</template>
