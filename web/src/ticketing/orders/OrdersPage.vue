<script setup lang="ts">
/** The signed-in user's orders. */
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import OrderList from "@/ticketing/orders/OrderList.vue";
import { useOwnOrders } from "@/ticketing/orders/orders";

const orders = useOwnOrders();
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('orders.title')" />
    <OrderList :list="orders" />
  </div>
</template>
