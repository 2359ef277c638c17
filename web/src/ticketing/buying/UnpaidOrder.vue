<script setup lang="ts">
/**
 * The status of the buyer's unpaid order, with options to resume payment or release the tickets.
 */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, ref, useTemplateRef, watch } from "vue";
import { serverNow } from "@/kit/clock";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { formatTime } from "@/kit/time";
import { announce, showToast } from "@/kit/toasts";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import {
  startNewOrder,
  clearPurchase,
  releaseHold,
  loadPurchase,
  resumePayment,
  type Hold,
} from "@/ticketing/buying/purchase";
import { fetchGuestOrder } from "@/ticketing/guest-checkout/api";
import { fetchOrder } from "@/ticketing/queries";

const { eventId } = defineProps<{ eventId: string }>();

const WARN_MINUTES = 5;
const purchase = loadPurchase(eventId);
const hold = ref(purchase?.hold);
const now = ref(serverNow());
const { data, refetch } = useQuery({
  key: () => ["ticketing", "orders", hold.value?.orderId ?? ""],
  query: async () => {
    const { orderId = "", orderToken } = hold.value ?? {};
    if (!orderToken) return fetchOrder(orderId);
    return (await fetchGuestOrder({ orderId, token: orderToken })).order;
  },
  enabled: () => hold.value !== undefined,
  staleTime: 0,
});

const minutesLeft = computed(() => Math.ceil(((hold.value?.until ?? 0) - now.value) / 60_000));
const isExpired = computed(() => minutesLeft.value <= 0);
const isExpiring = computed(() => !isExpired.value && minutesLeft.value <= WARN_MINUTES);
const status = computed(() => data.value?.status.value);
const until = computed(() => formatTime(new Date(hold.value?.until ?? 0).toISOString()));

const ticketsRoute = computed(() =>
  hold.value?.orderToken
    ? { name: "guestOrder", params: { id: hold.value.orderId } }
    : { name: "tickets" },
);

const cache = useQueryCache();
const notice = useTemplateRef("notice");
const { mutate: release } = useMutation({
  mutation: () => releaseHold(eventId),
  onSuccess: () => notice.value?.focus(),
  onError: (error) => showToast(checkoutErrorMessage(error), "bad"),
  onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
});
const { mutate: resume } = useMutation({
  mutation: (unpaid: Hold) => resumePayment(eventId, unpaid),
  onSuccess: (url) => location.assign(url),
  onError: (error) => showToast(checkoutErrorMessage(error), "bad"),
});

const timer = setInterval(() => (now.value = serverNow()), 5_000);
// Refresh on `pageshow`, because going back from the payment page may restore a cached page.
const refresh = () => {
  hold.value = loadPurchase(eventId)?.hold ?? hold.value;
  void refetch();
};
window.addEventListener("pageshow", refresh);
onScopeDispose(() => {
  clearInterval(timer);
  window.removeEventListener("pageshow", refresh);
});

watch(
  isExpiring,
  (expiring) =>
    expiring &&
    status.value === "PENDING" &&
    announce(t("ticketing.holdEnds", { count: minutesLeft.value })),
);
watch(isExpired, (expired) => expired && void refetch());
// Do not clear the idempotency key of a newer order from this or another tab.
const isLatest = () => loadPurchase(eventId)?.hold?.orderId === hold.value?.orderId;
watch(status, (newStatus) => {
  const items = loadPurchase(eventId)?.items ?? [];
  if (newStatus === "COMPLETED" && isLatest()) clearPurchase(eventId);
  if (newStatus === "CANCELLED" && isLatest()) startNewOrder(eventId, items);
  // Refetch the stock, or the form would still count the previously held tickets as available.
  if (newStatus === "COMPLETED" || newStatus === "CANCELLED") {
    void cache.invalidateQueries({ key: ["ticketing", "types"] }).catch(() => undefined);
  }
});
// Once a delayed payment is processing, another checkout must create a separate order.
watch(
  () => data.value?.isProcessing,
  (isProcessing) => isProcessing && isLatest() && clearPurchase(eventId),
);
</script>

<template>
  <div
    v-if="hold && status"
    ref="notice"
    tabindex="-1"
    class="notice stack small"
    :class="{ bad: isExpiring }"
  >
    <template v-if="status === 'COMPLETED'">
      <p>{{ t("ticketing.alreadyBought") }}</p>
      <p>
        <RouterLink :to="ticketsRoute" class="button">{{ t("ticketing.yourTickets") }}</RouterLink>
      </p>
    </template>
    <p v-else-if="data?.isProcessing">{{ t("confirmation.processing.text") }}</p>
    <p v-else-if="status === 'CANCELLED' || isExpired">
      {{ isExpired ? t("ticketing.holdExpired") : t("ticketing.paymentCancelled") }}
    </p>
    <template v-else>
      <p>
        <strong>{{ t("ticketing.held", { until }) }}</strong>
        {{ isExpiring ? t("ticketing.holdEnds", { count: minutesLeft }) : t("ticketing.heldHint") }}
      </p>
      <p v-if="data">{{ t("ticketing.amountDue", { money: formatPrice(data.total) }) }}</p>
      <p class="row small">
        <a :href="hold.url" class="button main" @click.prevent="resume(hold)">{{
          t("ticketing.completePayment")
        }}</a>
        <button type="button" class="button" @click="release()">
          {{ t("ticketing.cancelReservation") }}
        </button>
      </p>
    </template>
  </div>
</template>
