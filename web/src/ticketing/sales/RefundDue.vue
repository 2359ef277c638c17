<script setup lang="ts">
/** Tells the creator of a cancelled night while its buyers are not paid back. */
import RefundOfAll from "@/ticketing/sales/RefundOfAll.vue";
import { useSales } from "@/ticketing/sales/sales";

const { eventId } = defineProps<{ eventId: string }>();
const { data } = useSales(eventId);
</script>

<template>
  <RefundOfAll v-if="data?.revenue.amount" :event-id="eventId" is-due />
</template>
