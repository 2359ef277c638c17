<script setup lang="ts">
/** A list of the organization's events with their figures. Co-hosted events have no figures. */
import EventPoster from "@/events/EventPoster.vue";
import type { Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import { publicationText } from "@/events/series/publication";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import { can, canForAllEvents, organizerId } from "@/teams/acting";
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

const hasSales = (event: Event) =>
  can("read-sales") && event.creatorId === organizerId.value && event.status !== "DRAFT";
const hasFigures = (event: Event) => hasSales(event) && canForAllEvents("read-sales");
const figuresOf = useEventFigures(() => events.filter(hasFigures).map(({ eventId }) => eventId));

/** Returns the most useful page of an event that the user may open, if there is one. */
function manageRoute(event: Event) {
  const params = { id: event.eventId };
  if (event.status === "DRAFT") return can("edit-events") ? { name: "editEvent", params } : "";
  if (can("read-sales")) return { name: "sales", params };
  if (can("manage-door")) return { name: "organizerDoor", query: { event: event.eventId } };
  return checkInRoute(event);
}

function statusText(event: Event): string {
  const labels = [
    event.isHidden && t("moderation.hidden"),
    publicationText(event),
    event.ongoing && t("event.ongoing"),
    event.status === "CANCELLED" && t("event.cancelled"),
    event.soldOut && t("ticketing.soldOut"),
    event.unlisted && t("event.unlisted"),
    event.creatorId !== organizerId.value && t("workspace.coHost"),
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
            <RouterLink
              v-if="manageRoute(event)"
              :id="`manage-${event.eventId}`"
              :to="manageRoute(event)"
              >{{ event.title || t("event.untitled") }}</RouterLink
            >
            <template v-else>{{ event.title || t("event.untitled") }}</template>
          </h3>
          <p v-if="event.date">{{ formatDay(event) }} · {{ formatTimeRange(event) }}</p>
          <p class="quiet">{{ formatVenue(event) }}</p>
        </div>
      </div>
      <EventFigures v-if="hasFigures(event)" v-bind="figuresOf(event.eventId)" />
      <p v-if="tonight && can('manage-door')" class="actions row small">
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
        <RouterLink v-if="hasSales(event)" :to="manageRoute(event)" class="chip">{{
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
