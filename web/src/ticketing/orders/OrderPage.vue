<script setup lang="ts">
/** One order, for its buyer or for the event's creator. */
import { useQuery } from "@pinia/colada";
import { useRoute } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { typeName } from "@/ticketing/offers";
import { orderStatus, useReleaseHold, useRetryRefund } from "@/ticketing/orders/orders";
import { fetchOrder } from "@/ticketing/queries";
import { ticketStatusLabel } from "@/ticketing/ticketStatus";
import type { Order } from "@/ticketing/types";
import { userId } from "@/users/session";

const id = String(useRoute().params.id);
const query = useQuery({
  key: ["ticketing", "orders", id],
  query: () => fetchOrder(id),
  staleTime: 0,
});
const { mutate: release } = useReleaseHold();
const { mutate: retryRefund } = useRetryRefund();
const format = ({ amount, currency }: Order["total"]) => formatMoney(amount, currency);
</script>

<template>
  <div class="page narrow stack">
    <QueryResult v-slot="{ data }" :query="query" page>
      <header class="stack small">
        <PageTitle :title="t('orders.for', { title: data.eventTitle ?? '' })" />
        <p>
          <strong>{{ orderStatus(data) }}</strong> · {{ formatDateTime(data.createdAt) }}
        </p>
        <p v-if="data.buyerName">
          {{ data.buyerName }} <bdi class="quiet">{{ `@${data.buyerUsername}` }}</bdi>
        </p>
        <p class="quiet small">{{ data.id }}</p>
      </header>
      <div v-if="data.owed" class="notice bad stack small">
        <p>{{ t("orders.owed", { money: format(data.owed) }) }}</p>
        <p>
          <button type="button" class="button" @click="retryRefund(id)">
            {{ t("orders.retryRefund") }}
          </button>
        </p>
      </div>
      <div class="panel stack small">
        <p v-for="ticket in data.tickets" :key="ticket.id" class="row apart">
          <span>{{
            [ticket.attendeeName, typeName(ticket.type), ticketStatusLabel(ticket)]
              .filter(Boolean)
              .join(" · ")
          }}</span>
          <span class="number">{{ format(ticket.price) }}</span>
        </p>
        <p class="row apart strong">
          <span>{{ t("ticketing.total", { count: data.tickets.length }) }}</span>
          <span class="number">{{ format(data.total) }}</span>
        </p>
        <p v-if="data.refunded" class="row apart">
          <span>{{ t("orders.status.refunded") }}</span>
          <span class="number">{{ format(data.refunded) }}</span>
        </p>
      </div>
      <p class="row small">
        <a v-if="data.paymentUrl" :href="data.paymentUrl" class="button main">{{
          t("ticketing.goOn")
        }}</a>
        <button
          v-if="data.heldUntil && !data.isProcessing"
          type="button"
          class="button"
          @click="release(id)"
        >
          {{ t("orders.release") }}
        </button>
        <RouterLink v-if="data.userId === userId" :to="{ name: 'tickets' }" class="button">{{
          t("ticketing.yours")
        }}</RouterLink>
        <RouterLink v-else :to="{ name: 'sales', params: { id: data.eventId } }" class="button">{{
          t("event.sales")
        }}</RouterLink>
        <RouterLink :to="{ name: 'event', params: { id: data.eventId } }" class="button">{{
          t("ticketing.toEvent")
        }}</RouterLink>
      </p>
    </QueryResult>
  </div>
</template>
