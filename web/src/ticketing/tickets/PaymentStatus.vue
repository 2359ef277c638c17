<script setup lang="ts">
/** Polls and shows the payment status after the buyer returns from the payment page. */
import { useQueryCache } from "@pinia/colada";
import { onMounted, onScopeDispose, ref } from "vue";
import { useRouter } from "vue-router";
import { t } from "@/kit/language";
import { announce, showToast } from "@/kit/toasts";
import { affectsTickets, usePushes } from "@/notifications/realtime";
import { clearPurchase, loadPurchase } from "@/ticketing/buying/purchase";
import { fetchOrder, fetchTickets } from "@/ticketing/queries";
import { cacheTickets } from "@/ticketing/tickets/offlineCache";

const { eventId } = defineProps<{ eventId: string }>();

const POLL_DELAYS_S = [1, 1, 2, 3, 5, 8, 13, 20, 30];
const router = useRouter();
const cache = useQueryCache();
const state = ref<"waiting" | "late" | "failed" | "returned">("waiting");
let isDisposed = false;
onScopeDispose(() => (isDisposed = true));
onMounted(poll);
usePushes((push) => state.value === "late" && affectsTickets(push) && poll());

async function poll(): Promise<void> {
  state.value = "waiting";
  for (const delay of POLL_DELAYS_S) {
    const paymentState = await fetchPaymentState().catch(() => "waiting" as const);
    if (isDisposed) return;
    if (paymentState === "arrived") return onPaid();
    if (paymentState === "slow") {
      announce(t("ticketing.payment.slow"));
      return finish();
    }
    state.value = paymentState;
    if (paymentState !== "waiting") return announce(t(`ticketing.payment.${paymentState}`));
    await new Promise((resolve) => setTimeout(resolve, delay * 1_000));
  }
  state.value = "late";
  announce(t("ticketing.payment.late"));
}

async function fetchPaymentState() {
  // Fall back to the newest ticket, because the order may have been placed on another device.
  const last = loadPurchase(eventId)?.hold ?? (await fetchTickets(eventId))[0];
  const order = last && (await fetchOrder(last.orderId));
  if (!order) return "failed";
  if (order.status.value === "CANCELLED") return order.refunded ? "returned" : "failed";
  if (order.status.value === "COMPLETED") return "arrived";
  return order.isProcessing ? "slow" : "waiting";
}

async function onPaid(): Promise<void> {
  await finish();
  showToast(t("ticketing.payment.arrived"));
  document.getElementById(`night-${eventId}`)?.scrollIntoView({ block: "center" });
}

/** Refreshes the tickets and removes `?paid` from the URL, so that a later visit does not poll. */
async function finish(): Promise<void> {
  clearPurchase(eventId);
  await cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  void cacheTickets().catch(() => undefined);
  await router.replace({ query: {} });
}
</script>

<template>
  <div
    class="notice stack small"
    :class="{ bad: state === 'failed' }"
    :aria-busy="state === 'waiting'"
  >
    <p class="strong">{{ t(`ticketing.payment.${state}`) }}</p>
    <p v-if="state === 'late'">
      <button type="button" class="button" @click="poll">{{ t("ticketing.lookAgain") }}</button>
    </p>
    <p v-else-if="state === 'failed'">
      <RouterLink :to="{ name: 'checkout', params: { id: eventId } }" class="button">
        {{ t("ticketing.backToOrder") }}
      </RouterLink>
    </p>
  </div>
</template>
