<script setup lang="ts">
/** An event and the user's tickets for it. */
import { computed, ref } from "vue";
import { eventRoute } from "@/events/routes";
import AppIcon from "@/kit/components/AppIcon.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import { useTickets } from "@/ticketing/queries";
import { useBookedEvent } from "@/ticketing/tickets/bookedEvent";
import EventSummary from "@/ticketing/tickets/EventSummary.vue";
import ReturnTicket from "@/ticketing/tickets/ReturnTicket.vue";
import TicketActions from "@/ticketing/tickets/TicketActions.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import { isPaid, ticketStatusLabel } from "@/ticketing/ticketStatus";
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
          <li v-for="ticket in paidTickets" :key="ticket.id" class="row apart">
            <span class="text">
              <span class="strong">{{ ticket.attendeeName }}</span>
              <span class="quiet small line">
                {{ [typeName(ticket.type), ticketStatusLabel(ticket)].filter(Boolean).join(" · ") }}
              </span>
              <span class="quiet small line">
                {{ t("ticketing.order", { number: ticket.orderNumber }) }}
              </span>
            </span>
            <button
              v-if="ticket.code"
              type="button"
              class="button main"
              @click="openTicket = ticket"
            >
              <AppIcon name="ticket" />{{ t("ticketing.show") }}
              <span class="unseen">{{ ticket.attendeeName }}</span>
            </button>
            <ReturnTicket
              v-if="ticket.code && !ticket.price.amount && event?.status === 'PUBLISHED'"
              :ticket="ticket"
            />
          </li>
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

.tickets .button {
  flex: none;
}

.text {
  flex: 1 1 8rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}

.line {
  display: block;
}
</style>
