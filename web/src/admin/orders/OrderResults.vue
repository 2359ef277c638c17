<script setup lang="ts">
/** The orders that match a search. */
import PagedList from "@/admin/components/PagedList.vue";
import { useAdminList } from "@/admin/queries";
import { body, ticketing } from "@/api/client";
import { formatPrice } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import OrderStatus from "@/workspace/orders/OrderStatus.vue";

const { text } = defineProps<{ text: string }>();

const list = useAdminList(
  "orders",
  () => ({ q: text }),
  (query) => body(ticketing.GET("/admin/orders", { params: { query } })),
);
</script>

<template>
  <PagedList v-slot="{ item }" :list="list" :item-key="({ id }) => id">
    <div>
      <p class="row apart">
        <RouterLink
          :id="item.id"
          :to="{ name: 'adminOrder', params: { id: item.id } }"
          class="strong"
          >{{ item.orderNumber }} · {{ item.eventTitle }}</RouterLink
        >
        <OrderStatus :order="item" />
      </p>
      <p class="quiet small">
        {{ formatPrice(item.total) }} · {{ formatDateTime(item.createdAt) }}
        <template v-if="item.buyerName"> · {{ item.buyerName }}</template>
      </p>
    </div>
  </PagedList>
</template>
