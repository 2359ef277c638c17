<script setup lang="ts">
/** An event's sales report and sales settings, which only its creator may see. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import BuyerLimit from "@/ticketing/sales/BuyerLimit.vue";
import RefundAll from "@/ticketing/sales/RefundAll.vue";
import { useSales, useSalesUpdates } from "@/ticketing/sales/sales";
import SalesByDay from "@/ticketing/sales/SalesByDay.vue";
import SalesByType from "@/ticketing/sales/SalesByType.vue";
import KeyFigures from "@/workspace/reports/KeyFigures.vue";
import { useEventFigures } from "@/workspace/reports/queries";
import SalesBySource from "@/workspace/reports/SalesBySource.vue";

const { event } = defineProps<{ event: Event }>();

const report = useSales(event.eventId);
const figuresOf = useEventFigures(() => [event.eventId]);
const figures = computed(() => figuresOf(event.eventId));
useSalesUpdates(event.eventId);
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <QueryResult v-slot="{ data }" :query="report">
    <p v-if="event.status === 'CANCELLED'" class="notice">{{ t("ticketing.refundedOnCancel") }}</p>
    <KeyFigures
      :sold="data.sold"
      :revenue="data.types.length || data.sold ? [data.revenue] : []"
      :door-revenue="data.doorRevenue"
      :capacity="figures.sales?.capacity"
      :orders="figures.sales?.orders"
      :views="figures.views"
    />
    <SalesByType v-if="data.types.length" :sales="data" />
    <SalesBySource :sources="data.sources" />
    <SalesByDay :days="data.days" />
    <BuyerLimit
      v-if="can('edit-events') && ['DRAFT', 'PUBLISHED'].includes(event.status) && !isSuspended"
      class="panel"
      :event-id="event.eventId"
      :limit="data.buyerLimit"
    />
    <RefundAll
      v-if="event.status === 'COMPLETED' && data.revenue.amount"
      :event-id="event.eventId"
    />
  </QueryResult>
</template>
