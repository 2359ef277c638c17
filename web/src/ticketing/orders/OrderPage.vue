<script setup lang="ts">
/** One of the signed-in user's orders. */
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { buyerOrderStatus } from "@/ticketing/orders/documents";
import OrderDocuments from "@/ticketing/orders/OrderDocuments.vue";
import { useReleaseHold, useRetryRefund } from "@/ticketing/orders/orders";
import { useOwnOrder } from "@/ticketing/orders/ownOrder";
import RefundPolicy from "@/ticketing/prices/RefundPolicy.vue";
import OrderSummary from "@/ticketing/tickets/OrderSummary.vue";
import OrderTickets from "@/ticketing/tickets/OrderTickets.vue";
import PurchaseLayout from "@/ticketing/tickets/PurchaseLayout.vue";
import RefundRequest from "@/ticketing/tickets/RefundRequest.vue";

const { id, query, event } = useOwnOrder();
const { mutate: release } = useReleaseHold();
const { mutate: retryRefund } = useRetryRefund();
</script>

<template>
  <div class="page">
    <QueryResult v-slot="{ data: order }" :query="query" page>
      <PurchaseLayout :event="event">
        <template #header>
          <PageTitle :title="t('ticketing.order', { number: order.orderNumber })" />
          <p class="row">
            <strong class="chip">{{ buyerOrderStatus(order) }}</strong>
            <span class="quiet">{{ formatDateTime(order.createdAt) }}</span>
            <span v-if="!event">{{ order.eventTitle }}</span>
          </p>
        </template>
        <div v-if="order.owed" class="notice bad stack small">
          <p>
            {{ t("orders.owed", { money: formatMoney(order.owed.amount, order.owed.currency) }) }}
          </p>
          <p>
            <button type="button" class="button" @click="retryRefund(id)">
              {{ t("orders.retryRefund") }}
            </button>
          </p>
        </div>
        <p v-if="order.isProcessing" class="notice">{{ t("confirmation.processing.text") }}</p>
        <p v-else-if="order.heldUntil" class="row small">
          <a v-if="order.paymentUrl" :href="order.paymentUrl" class="button main">
            {{ t("ticketing.completePayment") }}
          </a>
          <button type="button" class="button" @click="release(id)">
            {{ t("orders.release") }}
          </button>
        </p>
        <OrderTickets v-if="order.status.value === 'COMPLETED'" :order="order" :event="event" />
        <OrderSummary :order="order">
          <p
            v-if="order.tickets.some((ticket) => ticket.isTransferred && !ticket.isHolderDeleted)"
            class="quiet small"
          >
            {{ t("transfers.payerHint") }}
          </p>
          <template
            v-if="(order.total.amount || order.table) && order.status.value !== 'CANCELLED'"
          >
            <RefundPolicy
              v-if="order.total.amount && order.refundPolicy"
              :tiers="order.refundPolicy"
            />
            <div v-if="order.status.value === 'COMPLETED'">
              <RefundRequest :order-id="id" :tickets="order.tickets" :event="event" />
            </div>
          </template>
        </OrderSummary>
        <OrderDocuments :order="order" />
        <p class="row small">
          <RouterLink :to="{ name: 'tickets' }" class="button">{{
            t("ticketing.yourTickets")
          }}</RouterLink>
          <RouterLink :to="{ name: 'orders' }" class="button">{{ t("orders.mine") }}</RouterLink>
        </p>
      </PurchaseLayout>
    </QueryResult>
  </div>
</template>
