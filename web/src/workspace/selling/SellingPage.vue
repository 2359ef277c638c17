<script setup lang="ts">
/** The selling tools of an event that the organizer created, of a series, or of all events. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { mayOpen } from "@/teams/access";
import { canForAllEvents, organizerId } from "@/teams/acting";
import { useQueryParameter } from "@/workspace/eventFilter";
import EventScope from "@/workspace/EventScope.vue";
import EventTools from "@/workspace/selling/EventTools.vue";
import { ALL_EVENTS } from "@/workspace/selling/scope";
import StandingTools from "@/workspace/selling/StandingTools.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const eventId = useQueryParameter("event");
const { data: requestedEvent } = useEvent(() => eventId.value);
// The event selector has no drafts, but a capacity and codes are best set up before publishing.
const draft = computed(() => {
  const event = requestedEvent.value;
  return event?.status === "DRAFT" && event.creatorId === organizerId.value ? event : undefined;
});
const target = useQueryParameter("for");
const mayOpenStanding = computed(
  () => canForAllEvents("edit-events") || canForAllEvents("read-sales"),
);
const isStanding = computed(() => mayOpenStanding.value && target.value !== "");
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('selling.title')">
    <template v-if="mayOpenStanding" #actions>
      <div class="row small" role="group" :aria-label="t('standing.appliesTo')">
        <button type="button" class="chip" :aria-pressed="!isStanding" @click="target = ''">
          {{ t("standing.oneEvent") }}
        </button>
        <button
          type="button"
          class="chip"
          :aria-pressed="isStanding"
          @click="target ||= ALL_EVENTS"
        >
          {{ t("eventFilter.all") }}
        </button>
      </div>
    </template>
    <div v-if="isStanding" class="stack"><StandingTools /></div>
    <div v-else-if="draft" class="stack">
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
