<script setup lang="ts">
/** Lists a ticket for resale after explaining the terms, or takes a listed ticket back. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { showToast } from "@/kit/toasts";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import { dropCachedCode, refreshCachedTickets } from "@/ticketing/tickets/offlineCache";
import type { Ticket } from "@/ticketing/types";

const { ticket } = defineProps<{ ticket: Ticket }>();

const cache = useQueryCache();
const isOpen = ref(false);
const isListed = computed(() => ticket.resaleStatus === "listed");
const { mutate, isLoading } = useMutation({
  mutation: async (shouldList: boolean) => {
    const url = "/tickets/{ticket_id}/resale";
    const params = { path: { ticket_id: ticket.id } };
    await body(shouldList ? ticketing.PUT(url, { params }) : ticketing.DELETE(url, { params }));
    if (shouldList) dropCachedCode(ticket.id);
    showToast(t(shouldList ? "resale.listedDone" : "resale.takenBack"));
  },
  onError: (error) => showToast(requestErrorMessage("resale", error), "bad"),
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
    <p v-if="ticket.isReceived">{{ t("resale.refundToBuyer") }}</p>
    <p v-else>{{ t("resale.refund", { money: formatPrice(ticket.price) }) }}</p>
    <p class="quiet">{{ t("resale.unsold") }}</p>
    <p>
      <button type="button" class="button main" @click="confirm">{{ t("resale.confirm") }}</button>
    </p>
  </ModalDialog>
</template>
