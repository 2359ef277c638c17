<script setup lang="ts">
/** An order's tickets with their prices, its total with fee and VAT, and any refund. */
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import TicketAddOns from "@/ticketing/add-ons/TicketAddOns.vue";
import { typeName } from "@/ticketing/offers";
import PriceBreakdown from "@/ticketing/prices/PriceBreakdown.vue";
import TableSummary from "@/ticketing/tables/TableSummary.vue";
import OrderAnswers from "@/ticketing/questions/OrderAnswers.vue";
import { ticketStatusLabel } from "@/ticketing/ticketStatus";
import type { Order, Ticket } from "@/ticketing/types";

const { order } = defineProps<{ order: Order }>();

function describe(ticket: Ticket): string {
  const transferLabel = ticket.isTransferred && t("transfers.transferred");
  return [ticket.attendeeName, transferLabel, ticketStatusLabel(ticket)]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <section class="panel stack">
    <h2>{{ t("confirmation.summary") }}</h2>
    <TableSummary v-if="order.table" :booking="order.table" :event-id="order.eventId" />
    <div v-for="ticket in order.tickets" :key="ticket.id" class="row apart">
      <div>
        <p>{{ typeName(ticket.type) }}</p>
        <TicketAddOns :ticket="ticket" />
        <p class="quiet small">{{ describe(ticket) }}</p>
        <OrderAnswers :order="order" :ticket-id="ticket.id" />
      </div>
      <p v-if="!order.table" class="number">{{ formatPrice(ticket.price) }}</p>
    </div>
    <OrderAnswers :order="order" />
    <div class="total">
      <p class="row apart strong">
        <span>{{ t("checkout.total") }}</span>
        <span class="number">{{ formatPrice(order.total) }}</span>
      </p>
      <p v-if="order.promoCode" class="row apart quiet small">
        <span>{{ t("orders.promoCode", { code: order.promoCode }) }}</span>
        <span v-if="order.discount" class="number">
          {{ t("orders.discountIncluded", { money: formatPrice(order.discount) }) }}
        </span>
      </p>
      <PriceBreakdown :breakdown="order" />
    </div>
    <p v-if="order.refunded" class="row apart">
      <span>{{ t("orders.status.refunded") }}</span>
      <span class="number">{{ formatPrice(order.refunded) }}</span>
    </p>
    <slot />
  </section>
</template>

<style scoped>
section {
  overflow-wrap: anywhere;
}

h2 {
  font-size: var(--step-1);
}

.total {
  padding-block-start: var(--gap);
  border-block-start: 1px solid var(--line);
}
</style>
