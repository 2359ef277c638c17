<script setup lang="ts">
/** The last step of a purchase. Polls the order until the payment provider has reported. */
import { useQueryCache } from "@pinia/colada";
import { watch } from "vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { promotionOfOrder } from "@/ticketing/buying/promotion";
import { clearPurchase, loadPurchase } from "@/ticketing/buying/purchase";
import { useConfirmationState } from "@/ticketing/orders/confirmation";
import OrderDocuments from "@/ticketing/orders/OrderDocuments.vue";
import { useOwnOrder } from "@/ticketing/orders/ownOrder";
import { cacheTickets } from "@/ticketing/tickets/offlineCache";
import OrderSummary from "@/ticketing/tickets/OrderSummary.vue";
import OrderTickets from "@/ticketing/tickets/OrderTickets.vue";
import PurchaseLayout from "@/ticketing/tickets/PurchaseLayout.vue";
import { session } from "@/users/session";

const cache = useQueryCache();
const { id, query, event } = useOwnOrder();
// After the last poll, a real-time notification still refetches the order.
const { state, checkAgain } = useConfirmationState(
  () => query.data.value,
  () => event.value?.status === "CANCELLED",
  () => query.refresh(),
);

watch(state, (newState) => {
  announce(t(`confirmation.${newState}.title`));
  const eventId = query.data.value?.eventId;
  if (!eventId || !["confirmed", "processing"].includes(newState)) return;
  // Another tab may already have started a newer purchase.
  if (loadPurchase(eventId)?.hold?.orderId === id) clearPurchase(eventId);
  void cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  void cacheTickets().catch(() => undefined);
});
</script>

<template>
  <div class="page">
    <QueryResult v-slot="{ data: order }" :query="query" page>
      <PurchaseLayout :event="event">
        <template #header>
          <PageTitle :title="t(`confirmation.${state}.title`)" />
          <p :aria-busy="state === 'waiting'">
            {{ t(`confirmation.${state}.text`, { email: session?.account.email ?? "" }) }}
          </p>
          <p class="notice row apart" :class="{ good: state === 'confirmed' }">
            {{ t("confirmation.orderNumber") }}
            <strong class="order-number">{{ order.orderNumber }}</strong>
          </p>
        </template>
        <OrderTickets v-if="state === 'confirmed'" :order="order" :event="event" />
        <p v-else-if="state === 'unpaid'" class="row small">
          <button type="button" class="button main" @click="checkAgain">
            {{ t("ticketing.checkAgain") }}
          </button>
          <a v-if="order.paymentUrl" :href="order.paymentUrl" class="button">
            {{ t("ticketing.completePayment") }}
          </a>
        </p>
        <RouterLink
          v-else-if="state === 'failed' || state === 'expired'"
          :to="{
            name: 'checkout',
            params: { id: order.eventId },
            query: { ...promotionOfOrder(order), zone: order.table?.zoneId },
          }"
          class="button main"
        >
          {{ t("retry") }}
        </RouterLink>
        <OrderSummary :order="order" />
        <OrderDocuments :order="order" />
        <p class="row small">
          <RouterLink :to="{ name: 'tickets' }" class="button">{{
            t("ticketing.yourTickets")
          }}</RouterLink>
          <RouterLink :to="{ name: 'order', params: { id } }" class="button">
            {{ t("confirmation.viewOrder") }}
          </RouterLink>
        </p>
      </PurchaseLayout>
    </QueryResult>
  </div>
</template>

<style scoped>
.order-number {
  font-size: var(--step-1);
  letter-spacing: 0.06em;
  user-select: all;
}
</style>
