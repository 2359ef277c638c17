<script setup lang="ts">
/** A search result that links to its order. `ticketId` is the ticket that was searched for. */
import EventDay from "@/events/EventDay.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { useIsOrganizerSuspended } from "@/moderation/status";
import type { Order } from "@/ticketing/types";
import OrderStatus from "@/workspace/orders/OrderStatus.vue";
import { sourceLabel } from "@/workspace/reports/sources";

const { order, ticketId = undefined } = defineProps<{ order: Order; ticketId?: string }>();
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <RouterLink
    :id="order.id"
    :to="{ name: 'organizerOrder', params: { id: order.id }, query: { ticket: ticketId } }"
  >
    <div>
      <p v-if="order.guestKind" class="strong">
        {{ t(`guests.kind.${order.guestKind}`) }} ·
        {{ order.tickets[0]?.attendeeName || t("guests.erased") }}
      </p>
      <p v-else-if="order.channel" class="strong">
        {{
          [sourceLabel(order.channel), order.tickets[0]?.attendeeName].filter(Boolean).join(" · ")
        }}
      </p>
      <p v-else class="strong">
        {{
          order.buyerName ??
          t(
            isSuspended
              ? "orders.hiddenBuyer"
              : order.isGuestBuyer
                ? "guests.erased"
                : "orders.deletedBuyer",
          )
        }}
      </p>
      <p class="quiet small number">
        {{ order.orderNumber }}
        <template v-if="order.isGuestBuyer">· {{ t("orders.withoutAccount") }}</template>
      </p>
    </div>
    <div class="event">
      <p>{{ order.eventTitle }} <EventDay :event-id="order.eventId" /></p>
      <p class="quiet small">
        {{ t("orders.ticketCount", { count: order.tickets.length }) }} ·
        {{ formatDateTime(order.createdAt) }}
      </p>
      <p v-if="order.promoCode || order.ref" class="source quiet small" translate="no">
        {{ [order.promoCode, order.ref].filter(Boolean).join(" · ") }}
      </p>
    </div>
    <div class="total">
      <p class="strong number">{{ formatMoney(order.total.amount, order.total.currency) }}</p>
      <OrderStatus :order="order" />
    </div>
  </RouterLink>
</template>

<style scoped>
a {
  display: grid;
  grid-template-columns: minmax(0, 2fr) minmax(0, 3fr) minmax(0, 1.5fr);
  gap: 0.25rem 1rem;
  padding: 0.75rem 0.5rem;
  border-block-end: 1px solid var(--line);
  color: inherit;
  text-decoration: none;
}

a:hover {
  background: var(--raised);
}

.source {
  overflow-wrap: anywhere;
}

.total {
  text-align: end;
}

@media (width < 44rem) {
  a {
    grid-template-columns: minmax(0, 1fr) fit-content(50%);
    padding-inline: 0;
  }

  .event {
    grid-area: 2 / 1 / auto / -1;
    font-size: var(--step--1);
  }
}
</style>
