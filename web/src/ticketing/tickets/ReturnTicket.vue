<script setup lang="ts">
/** Returns a free ticket, after a confirmation. */
import { ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { withoutRevocationToast } from "@/notifications/toasts";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import { useTicketingChange } from "@/ticketing/orders/orders";
import type { Ticket } from "@/ticketing/types";

const { ticket } = defineProps<{ ticket: Ticket }>();

const isOpen = ref(false);
const { mutate } = useTicketingChange("ticketing.ticketReturned", (id) => {
  const options = { params: { path: { ticket_id: id } }, headers: buyerHeaders(ticket.userId) };
  return withoutRevocationToast(id, () =>
    body(ticketing.POST("/tickets/{ticket_id}/return", options)),
  );
});

function confirm(): void {
  mutate(ticket.id);
  isOpen.value = false;
}
</script>

<template>
  <button type="button" class="button plain" @click="isOpen = true">
    {{ t("ticketing.returnTicket") }}<span class="unseen"> {{ ticket.attendeeName }}</span>
  </button>
  <ModalDialog v-model="isOpen" :title="t('ticketing.returnTicket')">
    <p>{{ t("ticketing.returnHint", { name: ticket.attendeeName }) }}</p>
    <p>
      <button type="button" class="button danger" @click="confirm">
        {{ t("ticketing.returnTicket") }}
      </button>
    </p>
  </ModalDialog>
</template>
