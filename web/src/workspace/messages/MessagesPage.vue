<script setup lang="ts">
/** Messages to the ticket holders of an event, and the organizer's chat conversations. */
import ConversationList from "@/chat/ConversationList.vue";
import { t } from "@/kit/language";
import EventScope from "@/workspace/EventScope.vue";
import EventMessages from "@/workspace/messages/EventMessages.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";
</script>

<template>
  <WorkspaceLayout :title="t('messages.title')">
    <div class="columns">
      <div class="stack">
        <h2>{{ t("messages.compose") }}</h2>
        <EventScope v-slot="{ event }"
          ><EventMessages :key="event.eventId" :event="event"
        /></EventScope>
      </div>
      <div class="stack">
        <h2>{{ t("chat.conversations") }}</h2>
        <ConversationList open-id="" class="panel" />
      </div>
    </div>
  </WorkspaceLayout>
</template>

<style scoped>
.columns {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 2.5rem;
  align-items: start;
}

h2 {
  font-size: var(--step-1);
}

@media (width >= 72rem) {
  .columns {
    grid-template-columns: minmax(0, 3fr) minmax(0, 2fr);
  }
}
</style>
