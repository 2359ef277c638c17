<script setup lang="ts">
/** A list of the organization's events with their figures. Co-hosted events have no figures. */
import EventPoster from "@/events/EventPoster.vue";
import { formatVenue, type Event } from "@/events/queries";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import { userId } from "@/users/session";
import EventFigures from "@/workspace/events/EventFigures.vue";
import EventLinks from "@/workspace/events/EventLinks.vue";
import { checkInRoute } from "@/workspace/events/ownEvents";
import { useEventFigures } from "@/workspace/reports/queries";

const { events, summary, tonight } = defineProps<{
  events: Event[];
  /** Whether to omit the actions, such as edit and duplicate. */
  summary?: boolean;
  /** Whether to show the buttons for check-in and for the attendee list. */
  tonight?: boolean;
}>();

const hasFigures = (event: Event) => event.creatorId === userId.value && event.status !== "DRAFT";
const figuresOf = useEventFigures(() => events.filter(hasFigures).map(({ eventId }) => eventId));

function manageRoute({ status, eventId }: Event) {
  return { name: status === "DRAFT" ? "editEvent" : "sales", params: { id: eventId } };
}

function statusText(event: Event): string {
  const labels = [
    event.ongoing && t("event.ongoing"),
    event.status === "CANCELLED" && t("event.cancelled"),
    event.soldOut && t("ticketing.soldOut"),
    event.unlisted && t("event.unlisted"),
    event.creatorId !== userId.value && t("workspace.coHost"),
  ];
  return labels.filter(Boolean).join(" · ");
}
</script>

<template>
  <ul class="stack small">
    <li v-for="event in events" :key="event.eventId" class="panel" :class="{ tonight }">
      <div class="event">
        <div class="flyer">
          <EventPoster v-if="event.poster" :url="event.poster" sizes="4rem" />
        </div>
        <div>
          <p v-if="statusText(event)" class="status strong">{{ statusText(event) }}</p>
          <h3>
            <RouterLink :id="`manage-${event.eventId}`" :to="manageRoute(event)">{{
              event.title || t("event.untitled")
            }}</RouterLink>
          </h3>
          <p v-if="event.date">{{ formatDay(event) }} · {{ formatTimeRange(event) }}</p>
          <p class="quiet">{{ formatVenue(event) }}</p>
        </div>
      </div>
      <EventFigures v-if="hasFigures(event)" v-bind="figuresOf(event.eventId)" />
      <p v-if="tonight" class="actions row small">
        <RouterLink :id="`check-in-${event.eventId}`" :to="checkInRoute(event)" class="button main">
          {{ t("ticketing.scanTickets") }}<span class="unseen">{{ event.title }}</span>
        </RouterLink>
        <RouterLink
          :to="{ name: 'organizerAttendees', query: { event: event.eventId } }"
          class="button"
        >
          {{ t("workspace.attendees") }}<span class="unseen">{{ event.title }}</span>
        </RouterLink>
      </p>
      <EventLinks v-if="!summary" :event="event" class="actions">
        <RouterLink v-if="hasFigures(event)" :to="manageRoute(event)" class="chip">{{
          t("ticketing.sales")
        }}</RouterLink>
      </EventLinks>
    </li>
  </ul>
</template>

<style scoped>
li {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  align-items: center;
  gap: 0.75rem var(--gap);
}

li.panel {
  padding: 1rem;
}

li.tonight {
  border-color: var(--accent);
}

.event {
  display: grid;
  grid-template-columns: 3.5rem minmax(0, 1fr);
  align-items: center;
  gap: var(--gap);
}

.flyer {
  --radius-large: 0.375rem;
  aspect-ratio: 4 / 5;
  border-radius: var(--radius-large);
  background: var(--sunken);
}

.status {
  color: var(--accent);
}

h3 {
  margin-block-end: 0.2rem;
}

h3 a:not(:hover) {
  color: inherit;
  text-decoration: none;
}

.actions {
  grid-column: 1 / -1;
}

@media (width >= 76rem) {
  li {
    grid-template-columns: minmax(0, 1fr) 34rem;
  }
}
</style>
