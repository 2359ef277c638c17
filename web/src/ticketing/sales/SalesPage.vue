<script setup lang="ts">
/** For those who made an event: what was sold, and who comes. */
import { useRoute } from "vue-router";
import { useEvent } from "@/events/queries";
import LoadedData from "@/kit/components/LoadedData.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import GuestList from "@/ticketing/sales/GuestList.vue";
import BuyerLimit from "@/ticketing/sales/BuyerLimit.vue";
import EventOrders from "@/ticketing/sales/EventOrders.vue";
import RefundOfAll from "@/ticketing/sales/RefundOfAll.vue";
import { useSales, useSalesUpdates } from "@/ticketing/sales/sales";
import SalesByDay from "@/ticketing/sales/SalesByDay.vue";
import SalesByType from "@/ticketing/sales/SalesByType.vue";
import { userId } from "@/users/session";

const id = String(useRoute().params.id);
const event = useEvent(() => id);
const sales = useSales(id);
useSalesUpdates(id);
</script>

<template>
  <div class="page stack large">
    <LoadedData v-slot="{ data: night }" :query="event" page>
      <header class="stack">
        <PageTitle :title="t('ticketing.salesOf', { title: night.title ?? '' })" />
        <p class="row small">
          <RouterLink :to="{ name: 'event', params: { id } }" class="button">
            {{ t("ticketing.toEvent") }}
          </RouterLink>
          <RouterLink
            v-if="night.status === 'PUBLISHED' || night.ongoing"
            :to="{ name: 'verify', params: { id: 'next' }, query: { event: id } }"
            class="button"
          >
            {{ t("ticketing.letIn") }}
          </RouterLink>
        </p>
      </header>
      <LoadedData v-if="!night.collaboratorIds.includes(userId)" v-slot="{ data }" :query="sales">
        <p v-if="night.status === 'CANCELLED'" class="notice">
          {{ t("ticketing.refundedOnCancel") }}
        </p>
        <SalesByType :sales="data" />
        <SalesByDay v-if="data.days.length" :days="data.days" />
        <BuyerLimit
          v-if="['DRAFT', 'PUBLISHED'].includes(night.status)"
          :event-id="id"
          :limit="data.buyerLimit"
        />
        <RefundOfAll v-if="night.status === 'COMPLETED' && data.revenue.amount" :event-id="id" />
      </LoadedData>
      <GuestList :event-id="id" :is-seller="night.creatorId === userId" />
      <EventOrders v-if="night.creatorId === userId" :event-id="id" />
    </LoadedData>
  </div>
</template>
