<script setup lang="ts">
/** An order's tickets with their prices, its total with fee and VAT, and any refund. */
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { typeName } from "@/ticketing/offers";
import PriceBreakdown from "@/ticketing/prices/PriceBreakdown.vue";
import { ticketStatusLabel } from "@/ticketing/ticketStatus";
import type { Order } from "@/ticketing/types";

const { order } = defineProps<{ order: Order }>();
</script>

<template>
  <section class="panel stack">
    <h2>{{ t("confirmation.summary") }}</h2>
    <div v-for="ticket in order.tickets" :key="ticket.id" class="row apart">
      <div>
        <p>{{ typeName(ticket.type) }}</p>
        <p class="quiet small">
          {{ [ticket.attendeeName, ticketStatusLabel(ticket)].filter(Boolean).join(" · ") }}
        </p>
      </div>
      <p class="number">{{ formatPrice(ticket.price) }}</p>
    </div>
    <div class="total">
      <p class="row apart strong">
        <span>{{ t("checkout.total") }}</span>
        <span class="number">{{ formatPrice(order.total) }}</span>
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
