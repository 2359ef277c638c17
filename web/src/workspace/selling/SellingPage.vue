<script setup lang="ts">
/** The selling tools of an event that the organizer created. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { mayOpen } from "@/teams/access";
import { organizerId } from "@/teams/acting";
import { useQueryParameter } from "@/workspace/eventFilter";
import EventScope from "@/workspace/EventScope.vue";
import EventTools from "@/workspace/selling/EventTools.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const eventId = useQueryParameter("event");
const { data: requestedEvent } = useEvent(() => eventId.value);
// The event selector has no drafts, but a capacity and codes are best set up before publishing.
const draft = computed(() => {
  const event = requestedEvent.value;
  return event?.status === "DRAFT" && event.creatorId === organizerId.value ? event : undefined;
});
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('selling.title')">
    <div v-if="draft" class="stack">
      <p class="notice row apart">
        {{ t("selling.draft", { title: draft.title || t("event.untitled") }) }}
        <RouterLink
          v-if="mayOpen('editEvent', draft.eventId) && !isSuspended"
          :to="{ name: 'editEvent', params: { id: draft.eventId } }"
          class="chip"
          >{{ t("edit") }}</RouterLink
        >
      </p>
      <EventTools :key="draft.eventId" :event="draft" />
    </div>
    <EventScope v-else v-slot="{ event }">
      <EventTools :key="event.eventId" :event="event" />
    </EventScope>
  </WorkspaceLayout>
</template>

<style scoped>
.notice {
  overflow-wrap: anywhere;
}
</style>
