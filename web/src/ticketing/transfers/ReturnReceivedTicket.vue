<script setup lang="ts">
/** Returns a paid ticket that the user received by transfer. The refund goes to its buyer. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatVenueDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { withoutRevocationToast } from "@/notifications/toasts";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import { dropCachedCode } from "@/ticketing/tickets/offlineCache";
import { isNotRefundable, returnErrorMessage } from "@/ticketing/tickets/returns";
import type { Ticket } from "@/ticketing/types";

const { ticket } = defineProps<{ ticket: Ticket; timeZone: string | null | undefined }>();

const cache = useQueryCache();
const isOpen = ref(false);
const request = () => ({
  params: { path: { ticket_id: ticket.id } },
  headers: buyerHeaders(ticket.userId),
});
const query = useQuery({
  key: () => ["ticketing", "return terms", ticket.id],
  query: () => body(ticketing.GET("/tickets/{ticket_id}/return-terms", request())),
  enabled: () => isOpen.value,
  staleTime: 0,
});
// Cached terms may be from before a deadline, so they are hidden while refetching.
const error = computed(() => (query.isLoading.value ? null : query.error.value));
const terms = computed(() => (query.isLoading.value || error.value ? undefined : query.data.value));
const { mutate, isLoading } = useMutation({
  mutation: (expectedPercent: number) => {
    const options = { ...request(), body: { expectedPercent } };
    return withoutRevocationToast(ticket.id, () =>
      body(ticketing.POST("/tickets/{ticket_id}/return", options)),
    );
  },
  onSuccess: () => {
    dropCachedCode(ticket.id);
    showToast(t("transfers.returned"));
  },
  onError: (failure) => showToast(returnErrorMessage(failure), "bad"),
  onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
});

function confirm(): void {
  if (!terms.value || isLoading.value) return;
  mutate(terms.value.percent);
  isOpen.value = false;
}
</script>

<template>
  <button type="button" class="button plain" @click="isOpen = true">
    {{ t("ticketing.returnTicket") }}<span class="unseen"> {{ ticket.attendeeName }}</span>
  </button>
  <ModalDialog v-model="isOpen" :title="t('ticketing.returnTicket')">
    <div class="stack small" role="status">
      <template v-if="terms">
        <p>
          {{
            t(`transfers.returnReason.${terms.reason}`, {
              percent: terms.percent,
              moment: formatVenueDateTime(terms.validUntil, timeZone),
            })
          }}
        </p>
        <p class="notice strong">{{ t("transfers.refundToBuyer") }}</p>
        <p class="quiet">{{ t("returns.warning") }}</p>
      </template>
      <p v-else-if="isNotRefundable(error)">{{ t("returns.notRefundable") }}</p>
      <p v-else-if="error" class="row apart">
        {{ t("returns.quoteUnavailable") }}
        <button type="button" class="button" @click="query.refetch()">{{ t("retry") }}</button>
      </p>
      <div v-else class="skeleton" aria-busy="true" />
    </div>
    <p v-if="terms">
      <button type="button" class="button danger" @click="confirm">
        {{ t("ticketing.returnTicket") }}
      </button>
    </p>
  </ModalDialog>
</template>

<style scoped>
.skeleton {
  min-block-size: 7rem;
}
</style>
