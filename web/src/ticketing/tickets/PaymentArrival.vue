<script setup lang="ts">
/** Waits for a payment to arrive, for who comes back from paying, and says how that goes. */
import { useQueryCache } from "@pinia/colada";
import { onMounted, onScopeDispose, ref } from "vue";
import { useRouter } from "vue-router";
import { t } from "@/kit/language";
import { announce, tell } from "@/kit/messages";
import { changesTickets, usePushes } from "@/notifications/live";
import { keepTickets } from "@/ticketing/tickets/kept";
import { forget, recall } from "@/ticketing/buying/purchase";
import { order, ticketsOf } from "@/ticketing/queries";

const { eventId } = defineProps<{ eventId: string }>();

const PAUSES_S = [1, 1, 2, 3, 5, 8, 13, 20, 30];
const router = useRouter();
const cache = useQueryCache();
const state = ref<"waiting" | "late" | "failed" | "returned">("waiting");
let isLeft = false;
onScopeDispose(() => (isLeft = true));
onMounted(wait);
usePushes((push) => state.value === "late" && changesTickets(push) && wait());

async function wait(): Promise<void> {
  state.value = "waiting";
  for (const pause of PAUSES_S) {
    const found = await look().catch(() => "waiting" as const);
    if (isLeft) return;
    if (found === "arrived") return arrive();
    if (found === "slow") {
      announce(t("ticketing.payment.slow"));
      return leave();
    }
    state.value = found;
    if (found !== "waiting") return announce(t(`ticketing.payment.${found}`));
    await new Promise((resolve) => setTimeout(resolve, pause * 1_000));
  }
  state.value = "late";
  announce(t("ticketing.payment.late"));
}

async function look() {
  // The last order may be one of another device.
  const last = recall(eventId)?.hold ?? (await ticketsOf(eventId))[0];
  const found = last && (await order(last.orderId));
  if (!found) return "failed";
  if (found.status.value === "CANCELLED") return found.refunded ? "returned" : "failed";
  if (found.status.value === "COMPLETED") return "arrived";
  return found.isProcessing ? "slow" : "waiting";
}

async function arrive(): Promise<void> {
  await leave();
  tell(t("ticketing.payment.arrived"));
  document.getElementById(`night-${eventId}`)?.scrollIntoView({ block: "center" });
}

/** Shows what is there now: who comes back to this page later does not come from paying. */
async function leave(): Promise<void> {
  forget(eventId);
  await cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  void keepTickets().catch(() => undefined);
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
      <button type="button" class="button" @click="wait">{{ t("ticketing.lookAgain") }}</button>
    </p>
    <p v-else-if="state === 'failed'">
      <RouterLink :to="{ name: 'checkout', params: { id: eventId } }" class="button">
        {{ t("ticketing.backToOrder") }}
      </RouterLink>
    </p>
  </div>
</template>
