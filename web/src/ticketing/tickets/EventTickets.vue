<script setup lang="ts">
/** An event and the user's tickets for it. */
import { computed, ref } from "vue";
import { ApiError } from "@/api/errors";
import { useEvent } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import AppIcon from "@/kit/components/AppIcon.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import { useTickets } from "@/ticketing/queries";
import EventSummary from "@/ticketing/tickets/EventSummary.vue";
import ReturnTicket from "@/ticketing/tickets/ReturnTicket.vue";
import TicketActions from "@/ticketing/tickets/TicketActions.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import { isPaid, ticketStatusLabel } from "@/ticketing/ticketStatus";
import type { Ticket } from "@/ticketing/types";

const { eventId } = defineProps<{ eventId: string }>();

const eventQuery = useEvent(() => eventId);
const tickets = useTickets(() => eventId);
const paidTickets = computed(() => tickets.data.value?.filter(isPaid) ?? []);
/** Tickets remain valid, and are still shown, after their event is deleted. */
const isDeleted = computed(
  () => eventQuery.error.value instanceof ApiError && eventQuery.error.value.status === 404,
);
const openTicket = ref<Ticket>();
</script>

<template>
  <article class="panel stack">
    <h3 v-if="isDeleted">{{ t("ticketing.deletedEvent") }}</h3>
    <QueryResult v-else v-slot="{ data: event }" :query="eventQuery">
      <EventSummary :event="event">
        <h3>
          <RouterLink :id="`night-${eventId}`" :to="eventRoute(event)">{{
            event.title
          }}</RouterLink>
        </h3>
      </EventSummary>
    </QueryResult>
    <template v-if="eventQuery.data.value || isDeleted">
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
              v-if="
                ticket.code && !ticket.price.amount && eventQuery.data.value?.status === 'PUBLISHED'
              "
              :ticket="ticket"
            />
          </li>
        </ul>
        <TicketActions
          v-if="paidTickets.length && eventQuery.data.value"
          :event="eventQuery.data.value"
          :tickets="paidTickets"
        />
      </QueryResult>
      <TicketDialog v-model="openTicket" :event="eventQuery.data.value" :tickets="paidTickets" />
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
