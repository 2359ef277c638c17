<script setup lang="ts">
/** A guest buyer's order. Its token is in the URL fragment, or was stored by the checkout. */
import { useQuery } from "@pinia/colada";
import { ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import { ApiError } from "@/api/errors";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { deviceStorage } from "@/kit/storage";
import {
  approveReceivedLink,
  exchangeReturnToken,
  fetchGuestOrder,
  isRevoked,
} from "@/ticketing/guest-checkout/api";
import { deviceOrder, forgetOrders, rememberOrder } from "@/ticketing/guest-checkout/deviceOrders";
import { markRevoked, storeCopy } from "@/ticketing/guest-checkout/deviceTickets";
import GuestOrderDetails from "@/ticketing/guest-checkout/GuestOrderDetails.vue";

const route = useRoute();
const router = useRouter();
const orderId = String(route.params.id);
const token = ref(deviceOrder(orderId)?.token ?? "");
// The payment page can send the buyer to a browser that has not placed the order.
let returnToken = "";
const isErased = ref(false);

// Move the token to storage. In the sign-in page's `next` parameter, it would reach server logs.
watch(
  () => route.hash,
  (hash) => {
    if (!hash || hash === "#content" || route.params.id !== orderId) return;
    if (hash.startsWith("#return=")) {
      // The fragment stays in an unknown browser until the exchange succeeds, to allow a reload.
      if (!token.value) return void (returnToken = hash.slice("#return=".length));
    } else {
      // The links in older emails have only the part of the token that follows the ID.
      token.value = hash.includes(".") ? hash.slice(1) : `${orderId}.${hash.slice(1)}`;
      // An outdated link must not replace a token that works.
      if (!deviceOrder(orderId)) rememberOrder({ id: orderId, token: token.value });
    }
    void router.replace({ hash: "" });
  },
  { immediate: true },
);

const query = useQuery({
  key: () => ["ticketing", "guest order", orderId, token.value],
  query: async () => {
    if (!token.value && returnToken) await redeemReturnToken();
    // A mail client can corrupt the link, and a header accepts only printable ASCII characters.
    if (!/^[!-~]+$/.test(token.value)) return "invalid" as const;
    const access = { orderId, token: token.value };
    try {
      const guestOrder = await fetchGuestOrder(access);
      await approveReceivedLink(access);
      rememberOrder({ id: orderId, token: access.token, eventId: guestOrder.order.eventId });
      storeCopy(access, guestOrder.tickets).catch(() => undefined);
      return guestOrder;
    } catch (error) {
      if (!isRevoked(error)) throw error;
      markRevoked(access, error.code);
      return error.code === "order-claimed" ? ("claimed" as const) : ("invalid" as const);
    }
  },
  staleTime: 0,
});

// Buyers reload this page at the door. Without a connection, "Your tickets" has the offline copy.
watch(query.error, (error) => {
  const isUnreachable = error && !(error instanceof ApiError && error.status);
  if (isUnreachable && !query.data.value && deviceOrder(orderId)?.copy)
    void router.replace({ name: "tickets" });
});

async function redeemReturnToken(): Promise<void> {
  token.value = (await exchangeReturnToken(returnToken)) ?? "";
  if (token.value) rememberOrder({ id: orderId, token: token.value });
  // Without storage, only the fragment can open the order after a reload.
  if (deviceStorage.isAvailable) void router.replace({ hash: "" });
}

function onErased(): void {
  forgetOrders(orderId);
  isErased.value = true;
  // This replaces the cached order.
  void query.refetch();
}
</script>

<template>
  <div v-if="isErased" class="page narrow stack">
    <PageTitle :title="t('guestOrder.erased.title')" />
    <p>{{ t("guestOrder.erased.text") }}</p>
  </div>
  <div v-else class="page" :class="{ narrow: typeof query.data.value === 'string' }">
    <QueryResult v-slot="{ data }" :query="query" page>
      <div v-if="typeof data === 'string'" class="stack">
        <PageTitle :title="t(`guestOrder.${data}.title`)" />
        <p>{{ t(`guestOrder.${data}.text`) }}</p>
        <p v-if="data === 'claimed'">
          <RouterLink :to="{ name: 'order', params: { id: orderId } }" class="button main">
            {{ t("confirmation.viewOrder") }}
          </RouterLink>
        </p>
        <p v-else>
          <RouterLink :to="{ name: 'guestOrders' }" class="button main">
            {{ t("guestOrder.find") }}
          </RouterLink>
        </p>
      </div>
      <GuestOrderDetails
        v-else
        :guest-order="data"
        :access="{ orderId, token }"
        :refetch="query.refetch"
        @erased="onErased"
      />
    </QueryResult>
  </div>
</template>
