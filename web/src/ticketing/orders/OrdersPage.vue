<script setup lang="ts">
/** The signed-in user's orders. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import OrderCard from "@/ticketing/orders/OrderCard.vue";
import { useOwnOrders } from "@/ticketing/orders/orders";

const list = useOwnOrders();
const orders = computed(() => uniqueItems(list.data.value, ({ id }) => id));
</script>

<template>
  <div class="page narrow stack large">
    <header class="row apart">
      <PageTitle :title="t('orders.mine')" />
      <RouterLink :to="{ name: 'tickets' }" class="button small">{{
        t("ticketing.yourTickets")
      }}</RouterLink>
    </header>
    <QueryResult :query="list">
      <EmptyNotice v-if="!orders.length" :text="t('orders.mineEmpty')">
        <RouterLink :to="{ name: 'explore' }" class="button main">{{
          t("ticketing.find")
        }}</RouterLink>
      </EmptyNotice>
      <ul v-else class="stack">
        <li v-for="order in orders" :key="order.id"><OrderCard :order="order" /></li>
      </ul>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </div>
</template>
