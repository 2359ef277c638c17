<script setup lang="ts">
/**
 * Actions for the user's tickets to an event: download a PDF, add to calendar, request a refund.
 */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { downloadEventPdf, downloadOrderPdf, downloadTicket } from "@/ticketing/tickets/downloads";
import RefundRequest from "@/ticketing/tickets/RefundRequest.vue";
import type { Ticket } from "@/ticketing/types";

const { event, tickets } = defineProps<{ event: Event; tickets: Ticket[] }>();

/** The maximum number of tickets in one PDF. */
const MAX_PAGES = 100;

/** The numbers of the orders for paid tickets or a table, by ID. A refund applies to one order. */
const paidOrders = computed(
  () =>
    new Map(
      tickets
        .filter(({ price, table, isReceived }) => (table ? !isReceived : price.amount))
        .map((ticket) => [ticket.orderId, ticket.orderNumber]),
    ),
);

/** The PDFs with all valid tickets: one for the event, or else one for each order. */
const pdfs = computed(() => {
  const validTickets = tickets.filter(({ code }) => code);
  if (validTickets.length <= MAX_PAGES)
    return new Map([
      ["", { name: "", download: () => downloadEventPdf(tickets[0]?.userId ?? "", event.eventId) }],
    ]);
  return new Map(
    validTickets.map((ticket) =>
      // The holder of a received ticket cannot read its order.
      ticket.isReceived
        ? [ticket.id, { name: ticket.attendeeName, download: () => downloadTicket(ticket, "pdf") }]
        : [
            ticket.orderId,
            { name: ticket.orderNumber, download: () => downloadOrderPdf(ticket.orderId) },
          ],
    ),
  );
});
</script>

<template>
  <div class="row small">
    <template v-if="tickets.some((ticket) => ticket.code)">
      <button
        v-for="[id, pdf] in pdfs"
        :key="id"
        type="button"
        class="button"
        @click="pdf.download"
      >
        {{ t("ticketing.pdf") }} {{ pdf.name }}
      </button>
      <a v-if="!event.isHidden" :href="`/api/events/${event.eventId}/calendar`" class="button">
        <AppIcon name="calendar" />{{ t("event.calendar") }}
      </a>
    </template>
    <RefundRequest
      v-for="[orderId, number] in paidOrders"
      :key="orderId"
      :order-id="orderId"
      :tickets="tickets.filter((ticket) => ticket.orderId === orderId)"
      :event="event"
    >
      <span v-if="paidOrders.size > 1" class="quiet small">{{
        t("ticketing.order", { number })
      }}</span>
    </RefundRequest>
  </div>
</template>

<style scoped>
.row:not(:empty) {
  padding-block-start: var(--gap);
  border-block-start: 1px solid var(--line);
}
</style>
