<script setup lang="ts">
/** Refunds the selected tickets of an order, after a confirmation. */
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { typeName } from "@/ticketing/offers";
import { useTicketingChange } from "@/ticketing/orders/orders";
import type { Order } from "@/ticketing/types";

const { order } = defineProps<{ order: Order }>();

const isOpen = ref(false);
const ticketIds = ref<string[]>([]);
const refundable = computed(() =>
  order.tickets.filter(({ status }) => ["ACTIVE", "USED"].includes(status.value)),
);
const amount = computed(() => {
  const selected = refundable.value.filter(({ id }) => ticketIds.value.includes(id));
  const price = selected.reduce((sum, ticket) => sum + ticket.price.amount, 0);
  return Math.min(price, order.total.amount - (order.refunded?.amount ?? 0));
});
const { mutate } = useTicketingChange("ticketing.refundOneStarted", (orderId) =>
  body(
    ticketing.POST("/orders/{order_id}/refund", {
      params: { path: { order_id: orderId } },
      body: { ticketIds: ticketIds.value },
    }),
  ),
);

function open(): void {
  ticketIds.value = refundable.value.filter(({ usedAt }) => !usedAt).map(({ id }) => id);
  isOpen.value = true;
}

function refund(): void {
  mutate(order.id);
  isOpen.value = false;
}
</script>

<template>
  <button
    type="button"
    class="button"
    :aria-disabled="!refundable.length"
    @click="refundable.length && open()"
  >
    {{ t("ticketing.refund") }}
  </button>
  <ModalDialog v-model="isOpen" :title="t('orders.refundTitle', { number: order.orderNumber })">
    <label v-for="ticket in refundable" :key="ticket.id">
      <input v-model="ticketIds" type="checkbox" :value="ticket.id" />
      <span>
        <strong>{{ ticket.attendeeName }}</strong> · {{ typeName(ticket.type) }}
        <template v-if="ticket.usedAt"> · {{ t("attendees.checkedIn") }}</template>
      </span>
      <span class="number">{{ formatMoney(ticket.price.amount, ticket.price.currency) }}</span>
    </label>
    <p class="quiet">{{ t("orders.refundHint") }}</p>
    <p>
      <button type="button" class="button danger" :disabled="!ticketIds.length" @click="refund">
        {{
          order.total.amount
            ? t("orders.refundAmount", { money: formatMoney(amount, order.total.currency) })
            : t("orders.cancelTickets")
        }}
      </button>
    </p>
  </ModalDialog>
</template>

<style scoped>
label {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto;
  gap: 0.75rem;
  align-items: center;
}
</style>
