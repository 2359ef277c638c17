<script lang="ts">
import { ref } from "vue";
import type { GuestAddress } from "@/ticketing/guest-checkout/storage";

// This outlives the page, so that going back from an order needs no new code.
const address = ref<GuestAddress>({ email: "" });
</script>

<script setup lang="ts">
/** Lists a guest buyer's orders after confirming the email address, to recover a lost link. */
import { useInfiniteQuery } from "@pinia/colada";
import { useTemplateRef, watch } from "vue";
import { ApiError } from "@/api/errors";
import { body } from "@/api/request";
import EventDay from "@/events/EventDay.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { approveReceivedLink, bearer, guestApi } from "@/ticketing/guest-checkout/api";
import { rememberLink, rememberOrder } from "@/ticketing/guest-checkout/deviceOrders";
import EmailConfirmation from "@/ticketing/guest-checkout/EmailConfirmation.vue";

const STATUS_LABELS = {
  PENDING: "orders.status.pending",
  COMPLETED: "orders.status.confirmed",
  CANCELLED: "orders.status.cancelled",
} as const;

const orders = useInfiniteQuery({
  key: () => ["ticketing", "guest orders", address.value.token ?? ""],
  query: async ({ pageParam }) => {
    const params = { query: { cursor: pageParam || undefined } };
    const headers = bearer(address.value.token ?? "");
    const page = await body(guestApi.GET("/guest-checkout/orders", { params, headers }));
    for (const { orderId, orderToken, eventId } of page.items) {
      await approveReceivedLink({ orderId, token: orderToken });
      rememberOrder({ id: orderId, token: orderToken, eventId });
    }
    for (const token of page.linkTokens) rememberLink(token);
    return page;
  },
  initialPageParam: "",
  getNextPageParam: (page) => page.nextCursor ?? null,
  enabled: () => Boolean(address.value.token),
});

watch(orders.error, (error) => {
  if (error instanceof ApiError && error.status === 401)
    address.value = { email: address.value.email };
});
useFocusFallback(useTemplateRef("content"));
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('guestOrder.find')" />
    <div ref="content" class="stack content" tabindex="-1">
      <template v-if="address.token">
        <p class="row apart">
          <span class="strong">{{ address.email }}</span>
          <button type="button" class="button plain" @click="address = { email: '' }">
            {{ t("guestCheckout.changeEmail") }}
          </button>
        </p>
        <QueryResult v-slot="{ data }" :query="orders">
          <ul v-if="data.pages[0]?.items.length" class="stack">
            <li
              v-for="order in data.pages.flatMap(({ items }) => items)"
              :key="order.orderId"
              class="panel stack small"
            >
              <RouterLink
                :to="{ name: 'guestOrder', params: { id: order.orderId } }"
                class="strong"
              >
                {{ order.eventTitle ?? t("event.untitled") }}
              </RouterLink>
              <EventDay :event-id="order.eventId" />
              <p class="quiet small">
                {{ t("ticketing.order", { number: order.orderNumber }) }} ·
                {{ formatDateTime(order.createdAt) }} · {{ t(STATUS_LABELS[order.status]) }}
              </p>
            </li>
          </ul>
          <EmptyNotice
            v-else-if="!data.pages[0]?.linkTokens.length"
            :text="t('guestOrder.noOrders')"
          >
            <RouterLink :to="{ name: 'orders' }" class="button">{{ t("orders.mine") }}</RouterLink>
          </EmptyNotice>
          <LoadMoreButton :list="orders" />
          <p>
            <RouterLink :to="{ name: 'tickets' }" class="button">
              {{ t("ticketing.yourTickets") }}
            </RouterLink>
          </p>
        </QueryResult>
      </template>
      <template v-else>
        <p>{{ t("guestOrder.findHint") }}</p>
        <div class="panel">
          <EmailConfirmation v-model="address" :submit-label="t('guestOrder.showOrders')" />
        </div>
      </template>
    </div>
  </div>
</template>

<style scoped>
.content {
  outline: none;
  overflow-wrap: anywhere;
}
</style>
