<script setup lang="ts">
/** Lists a ticket for resale after explaining the terms, or takes a listed ticket back. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { showToast } from "@/kit/toasts";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import { dropCachedCode, refreshCachedTickets } from "@/ticketing/tickets/offlineCache";
import type { Ticket } from "@/ticketing/types";

const { ticket } = defineProps<{ ticket: Ticket }>();

const cache = useQueryCache();
const isOpen = ref(false);
const isListed = computed(() => ticket.resaleStatus === "listed");
const request = () => ({
  params: { path: { ticket_id: ticket.id } },
  headers: buyerHeaders(ticket.userId),
});
const query = useQuery({
  key: () => ["ticketing", "resale quote", ticket.id],
  query: () => body(ticketing.GET("/tickets/{ticket_id}/resale-quote", request())),
  enabled: () => isOpen.value,
  staleTime: 0,
});
// A cached refund may be from before a price change, so it is hidden while refetching.
const error = computed(() => (query.isLoading.value ? null : query.error.value));
const quote = computed(() => (query.isLoading.value || error.value ? undefined : query.data.value));
const { mutate, isLoading } = useMutation({
  mutation: async (shouldList: boolean) => {
    const url = "/tickets/{ticket_id}/resale";
    const options = request();
    const terms = { expectedRefund: quote.value?.refund?.amount };
    await body(
      shouldList ? ticketing.PUT(url, { ...options, body: terms }) : ticketing.DELETE(url, options),
    );
    if (shouldList) dropCachedCode(ticket.id);
    showToast(t(shouldList ? "resale.listedDone" : "resale.takenBack"));
  },
  onError: (failure) => showToast(requestErrorMessage("resale", failure), "bad"),
  onSettled: async () => {
    void refreshCachedTickets(ticket.eventId).catch(() => undefined);
    await cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  },
});

function onClick(): void {
  if (isLoading.value) return;
  if (isListed.value) mutate(false);
  else isOpen.value = true;
}

function confirm(): void {
  isOpen.value = false;
  if (!isLoading.value) mutate(true);
}
</script>

<template>
  <!-- One button serves both actions, so that it keeps the focus. -->
  <button type="button" class="button" :aria-disabled="isLoading" @click="onClick">
    {{ t(isListed ? "resale.takeBack" : "resale.resell") }}
    <span class="unseen">{{ ticket.attendeeName }}</span>
  </button>
  <ModalDialog v-model="isOpen" :title="t('resale.title')">
    <p>{{ t("resale.hint", { name: ticket.attendeeName }) }}</p>
    <p class="notice strong">{{ t("resale.notValid") }}</p>
    <div class="stack small" role="status">
      <template v-if="quote">
        <p v-if="quote.refund">{{ t("resale.refund", { money: formatPrice(quote.refund) }) }}</p>
        <p v-else>{{ t("resale.refundToBuyer") }}</p>
        <p v-if="quote.isReduced" class="notice strong">{{ t("resale.reduced") }}</p>
      </template>
      <p v-else-if="error" class="notice bad">{{ requestErrorMessage("resale", error) }}</p>
      <div v-else class="skeleton" aria-busy="true" />
    </div>
    <p class="quiet">{{ t("resale.unsold") }}</p>
    <p v-if="quote">
      <button type="button" class="button main" @click="confirm">{{ t("resale.confirm") }}</button>
    </p>
  </ModalDialog>
</template>

<style scoped>
.skeleton {
  min-block-size: 3rem;
}
</style>
