<script setup lang="ts">
/** An order in the buyer's order list. The whole card links to the order. */
import { computed } from "vue";
import EventDay from "@/events/EventDay.vue";
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { imageUrl } from "@/kit/pictures";
import { formatDateTime } from "@/kit/time";
import { buyerOrderStatus, hasPendingRefund } from "@/ticketing/orders/documents";
import type { Order } from "@/ticketing/types";

const { order } = defineProps<{ order: Order }>();

const { data: event } = useEvent(() => order.eventId);
const statusClass = computed(() => {
  if (order.owed) return "failed";
  return hasPendingRefund(order) ? "pending" : order.status.value.toLowerCase();
});
</script>

<template>
  <RouterLink :to="{ name: 'order', params: { id: order.id } }" class="panel">
    <div><img v-if="event?.poster" :src="imageUrl(event.poster, 320)" alt="" loading="lazy" /></div>
    <div class="stack small">
      <h2>{{ order.eventTitle ?? t("event.untitled") }}</h2>
      <EventDay :event-id="order.eventId" />
      <p class="quiet">
        {{ t("ticketing.order", { number: order.orderNumber }) }}<br />
        {{ formatDateTime(order.createdAt) }}
      </p>
      <p class="row apart strong">
        <span>
          {{ t("orders.ticketCount", { count: order.ticketIds.length }) }} ·
          {{ formatPrice(order.total) }}
        </span>
        <span :class="statusClass">
          {{ buyerOrderStatus(order) }}
        </span>
      </p>
    </div>
  </RouterLink>
</template>

<style scoped>
a {
  display: grid;
  grid-template-columns: 4.5rem minmax(0, 1fr);
  gap: var(--gap);
  align-items: center;
  color: inherit;
  text-decoration: none;
}

a:hover {
  border-color: var(--edge);
}

img {
  max-block-size: 6rem;
  margin-inline: auto;
  border-radius: var(--radius);
}

h2 {
  font-size: var(--step-1);
}

.completed {
  color: var(--good);
}

.pending {
  color: var(--warn);
}

.cancelled {
  color: var(--quiet);
}

.failed {
  color: var(--bad);
}
</style>
