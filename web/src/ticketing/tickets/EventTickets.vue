<script setup lang="ts">
/** An event and the user's tickets for it. */
import { computed, ref } from "vue";
import { eventRoute } from "@/events/routes";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useTickets } from "@/ticketing/queries";
import { useBookedEvent } from "@/ticketing/tickets/bookedEvent";
import EventSummary from "@/ticketing/tickets/EventSummary.vue";
import TicketActions from "@/ticketing/tickets/TicketActions.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import TicketRow from "@/ticketing/tickets/TicketRow.vue";
import { isPaid } from "@/ticketing/ticketStatus";
import type { Ticket } from "@/ticketing/types";

const { eventId } = defineProps<{ eventId: string }>();

const { query: eventQuery, event, isUnavailable, isDeleted } = useBookedEvent(() => eventId);
const tickets = useTickets(() => eventId);
const paidTickets = computed(() => tickets.data.value?.filter(isPaid) ?? []);
const openTicket = ref<Ticket>();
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
    <template v-if="event || isDeleted || isUnavailable">
      <QueryResult :query="tickets">
        <ul class="tickets stack">
          <TicketRow
            v-for="ticket in paidTickets"
            :key="ticket.id"
            :ticket="ticket"
            :event="event"
            @show="openTicket = ticket"
          />
        </ul>
        <TicketActions v-if="paidTickets.length && event" :event="event" :tickets="paidTickets" />
      </QueryResult>
      <TicketDialog v-model="openTicket" :event="event" :tickets="paidTickets" />
    </template>
  </article>
</template>

<style scoped>
.tickets {
  padding-block-start: var(--gap);
  border-block-start: 2px dashed var(--line);
}
</style>
