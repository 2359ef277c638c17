<script setup lang="ts">
/** An event and the user's tickets for it. */
import { computed } from "vue";
import { eventRoute } from "@/events/routes";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useTickets } from "@/ticketing/queries";
import { useBookedEvent } from "@/ticketing/tickets/bookedEvent";
import EventSummary from "@/ticketing/tickets/EventSummary.vue";
import HeldTickets from "@/ticketing/tickets/HeldTickets.vue";
import { isPaid } from "@/ticketing/ticketStatus";

const { eventId } = defineProps<{ eventId: string }>();

const { query: eventQuery, event, isUnavailable, isDeleted } = useBookedEvent(() => eventId);
const tickets = useTickets(() => eventId);
const paidTickets = computed(() => tickets.data.value?.filter(isPaid) ?? []);
</script>

<template>
  <article class="panel stack">
    <EventSummary v-if="event" :event="event">
      <h3 v-if="event.isHidden">{{ event.title }}</h3>
      <h3 v-else>
        <RouterLink :id="`night-${eventId}`" :to="eventRoute(event)">{{ event.title }}</RouterLink>
      </h3>
    </EventSummary>
    <h3 v-else-if="isDeleted">{{ t("ticketing.deletedEvent") }}</h3>
    <p v-else-if="isUnavailable" class="quiet">{{ t("ticketing.eventUnavailable") }}</p>
    <QueryResult v-else :query="eventQuery" />
    <!-- Tickets remain valid after their event is hidden or deleted. -->
    <QueryResult v-if="event || isDeleted || isUnavailable" :query="tickets">
      <HeldTickets :event="event" :tickets="paidTickets" />
    </QueryResult>
  </article>
</template>
