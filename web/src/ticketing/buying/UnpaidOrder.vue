<script setup lang="ts">
/** What became of an order that was not paid at once: still held, or not any more. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, ref, useTemplateRef, watch } from "vue";
import { t } from "@/kit/language";
import { announce, tell } from "@/kit/messages";
import { moment } from "@/kit/time";
import { begin, forget, giveUp, recall } from "@/ticketing/buying/purchase";
import { refusal } from "@/ticketing/buying/refusals";
import { order } from "@/ticketing/queries";

const { eventId } = defineProps<{ eventId: string }>();

const WARN_MINUTES = 5;
const kept = recall(eventId);
const hold = ref(kept?.hold);
const now = ref(Date.now());
const { data, refetch } = useQuery({
  key: () => ["ticketing", "orders", hold.value?.orderId ?? ""],
  query: () => order(hold.value?.orderId ?? ""),
  enabled: () => hold.value !== undefined,
  staleTime: 0,
});

const minutes = computed(() => Math.ceil(((hold.value?.until ?? 0) - now.value) / 60_000));
const isOver = computed(() => minutes.value <= 0);
const isLate = computed(() => !isOver.value && minutes.value <= WARN_MINUTES);
const status = computed(() => data.value?.status.value);
const until = computed(() => moment(new Date(hold.value?.until ?? 0).toISOString(), false));

const cache = useQueryCache();
const notice = useTemplateRef("notice");
const { mutate: release } = useMutation({
  mutation: () => giveUp(eventId),
  onSuccess: () => notice.value?.focus(),
  onError: (error) => tell(refusal(error), "bad"),
  onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
});

const clock = setInterval(() => (now.value = Date.now()), 5_000);
// The way back from the payment may show the page as it was left.
const look = () => {
  hold.value = recall(eventId)?.hold ?? hold.value;
  void refetch();
};
window.addEventListener("pageshow", look);
onScopeDispose(() => {
  clearInterval(clock);
  window.removeEventListener("pageshow", look);
});

watch(
  isLate,
  (late) =>
    late &&
    status.value === "PENDING" &&
    announce(t("ticketing.holdEnds", { count: minutes.value })),
);
watch(isOver, (over) => over && void refetch());
// The key of a later order, made here or in another tab, has to outlive this one.
const isLatest = () => recall(eventId)?.hold?.orderId === hold.value?.orderId;
watch(status, (known) => {
  const items = recall(eventId)?.items ?? [];
  if (known === "COMPLETED" && isLatest()) forget(eventId);
  if (known === "CANCELLED" && isLatest()) begin(eventId, items);
  // The form counts what was held as the buyer's own until it has the stock anew.
  if (known === "COMPLETED" || known === "CANCELLED") {
    void cache.invalidateQueries({ key: ["ticketing", "types"] }).catch(() => undefined);
  }
});
// Who buys again buys more.
watch(
  () => data.value?.isProcessing,
  (slow) => slow && isLatest() && forget(eventId),
);
</script>

<template>
  <div
    v-if="hold && status"
    ref="notice"
    tabindex="-1"
    class="notice stack small"
    :class="{ bad: isLate }"
  >
    <template v-if="status === 'COMPLETED'">
      <p>{{ t("ticketing.boughtBefore") }}</p>
      <p>
        <RouterLink :to="{ name: 'tickets' }" class="button">{{ t("ticketing.yours") }}</RouterLink>
      </p>
    </template>
    <p v-else-if="data?.isProcessing">{{ t("ticketing.payment.slow") }}</p>
    <p v-else-if="status === 'CANCELLED' || isOver">
      {{ isOver ? t("ticketing.holdOver") : t("ticketing.givenUp") }}
    </p>
    <template v-else>
      <p>
        <strong>{{ t("ticketing.held", { until }) }}</strong>
        {{ isLate ? t("ticketing.holdEnds", { count: minutes }) : t("ticketing.heldHint") }}
      </p>
      <p class="row small">
        <a :href="hold.url" class="button main">{{ t("ticketing.goOn") }}</a>
        <button type="button" class="button" @click="release()">{{ t("ticketing.giveUp") }}</button>
      </p>
    </template>
  </div>
</template>
