<script setup lang="ts">
/** A paginated list of orders. Organizers see each order's buyer, and buyers see its event. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { orderStatus, useReleaseHold, type useOwnOrders } from "@/ticketing/orders/orders";

const { list, isSeller } = defineProps<{
  list: ReturnType<typeof useOwnOrders>;
  isSeller?: boolean;
}>();

const orders = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const { mutate: release } = useReleaseHold();
</script>

<template>
  <QueryResult :query="list">
    <p v-if="!orders.length" class="quiet" role="status">{{ t("orders.none") }}</p>
    <ul v-else class="stack">
      <li v-for="order in orders" :key="order.id" class="row apart">
        <div>
          <RouterLink :to="{ name: 'order', params: { id: order.id } }" class="strong">
            {{
              isSeller
                ? (order.buyerName ?? t("orders.deletedBuyer"))
                : (order.eventTitle ?? t("event.untitled"))
            }}
          </RouterLink>
          <p class="quiet small">
            {{ formatDateTime(order.createdAt) }} ·
            {{ t("orders.ticketCount", { count: order.ticketIds.length }) }} ·
            {{ formatMoney(order.total.amount, order.total.currency) }} ·
            <strong>{{ orderStatus(order) }}</strong>
          </p>
        </div>
        <button
          v-if="order.heldUntil && !order.isProcessing"
          type="button"
          class="button"
          @click="release(order.id)"
        >
          {{ t("orders.release") }}
        </button>
      </li>
    </ul>
    <LoadMoreButton :list="list" />
  </QueryResult>
</template>

<style scoped>
ul {
  padding: 0;
  list-style: none;
}
</style>
