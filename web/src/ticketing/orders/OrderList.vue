<script setup lang="ts">
/** A paged list of orders. Organizers see the buyer of each, and buyers see the event. */
import { computed } from "vue";
import { itemsOf } from "@/api/pages";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { money } from "@/kit/money";
import { moment } from "@/kit/time";
import { orderStatus, useReleaseHold, type useOwnOrders } from "@/ticketing/orders/orders";

const { list, isSeller } = defineProps<{
  list: ReturnType<typeof useOwnOrders>;
  isSeller?: boolean;
}>();

const orders = computed(() => itemsOf(list.data.value, ({ id }) => id));
const { mutate: release } = useReleaseHold();
</script>

<template>
  <LoadedData :query="list">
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
            {{ moment(order.createdAt) }} ·
            {{ t("orders.ticketCount", { count: order.ticketIds.length }) }} ·
            {{ money(order.total.amount, order.total.currency) }} ·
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
    <MoreButton :list="list" />
  </LoadedData>
</template>

<style scoped>
ul {
  padding: 0;
  list-style: none;
}
</style>
