<script setup lang="ts">
/** The organizer's page for an event's sales, attendees and orders. */
import { useRoute } from "vue-router";
import { useEvent } from "@/events/queries";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import AttendeeList from "@/ticketing/sales/AttendeeList.vue";
import BuyerLimit from "@/ticketing/sales/BuyerLimit.vue";
import EventOrders from "@/ticketing/sales/EventOrders.vue";
import RefundAll from "@/ticketing/sales/RefundAll.vue";
import { useSales, useSalesUpdates } from "@/ticketing/sales/sales";
import SalesByDay from "@/ticketing/sales/SalesByDay.vue";
import SalesByType from "@/ticketing/sales/SalesByType.vue";
import { userId } from "@/users/session";

const id = String(useRoute().params.id);
const eventQuery = useEvent(() => id);
const sales = useSales(id);
useSalesUpdates(id);
</script>

<template>
  <div class="page stack large">
    <QueryResult v-slot="{ data: event }" :query="eventQuery" page>
      <header class="stack">
        <PageTitle :title="t('ticketing.salesOf', { title: event.title ?? '' })" />
        <p class="row small">
          <RouterLink :to="{ name: 'event', params: { id } }" class="button">
            {{ t("ticketing.toEvent") }}
          </RouterLink>
          <RouterLink
            v-if="event.status === 'PUBLISHED' || event.ongoing"
            :to="{ name: 'verify', params: { id: 'next' }, query: { event: id } }"
            class="button"
          >
            {{ t("ticketing.letIn") }}
          </RouterLink>
        </p>
      </header>
      <QueryResult v-if="!event.collaboratorIds.includes(userId)" v-slot="{ data }" :query="sales">
        <p v-if="event.status === 'CANCELLED'" class="notice">
          {{ t("ticketing.refundedOnCancel") }}
        </p>
        <SalesByType :sales="data" />
        <SalesByDay v-if="data.days.length" :days="data.days" />
        <BuyerLimit
          v-if="['DRAFT', 'PUBLISHED'].includes(event.status)"
          :event-id="id"
          :limit="data.buyerLimit"
        />
        <RefundAll v-if="event.status === 'COMPLETED' && data.revenue.amount" :event-id="id" />
      </QueryResult>
      <AttendeeList :event-id="id" :is-seller="event.creatorId === userId" />
      <EventOrders v-if="event.creatorId === userId" :event-id="id" />
    </QueryResult>
  </div>
</template>
