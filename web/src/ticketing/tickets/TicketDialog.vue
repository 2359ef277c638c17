<script setup lang="ts">
/** Shows a ticket's QR code in full screen for scanning at the entrance. */
import { computed, watch } from "vue";
import type { Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import TicketAddOns from "@/ticketing/add-ons/TicketAddOns.vue";
import { typeName } from "@/ticketing/offers";
import TableSeat from "@/ticketing/tables/TableSeat.vue";
import { ensureTicketCached } from "@/ticketing/tickets/offlineCache";
import TicketCode from "@/ticketing/tickets/TicketCode.vue";
import TicketGate from "@/ticketing/tickets/TicketGate.vue";
import WalletPass from "@/ticketing/tickets/WalletPass.vue";
import type { Ticket } from "@/ticketing/types";
import { useWakeLock } from "@/ticketing/wakeLock";
import { userId } from "@/users/session";

const { event, tickets } = defineProps<{ event: Event | undefined; tickets: Ticket[] }>();
const ticket = defineModel<Ticket>();

const isOpen = computed({
  get: () => ticket.value !== undefined,
  set: (open) => {
    if (!open) ticket.value = undefined;
  },
});
const validTickets = computed(() => tickets.filter((candidate) => candidate.code));
const number = computed(
  () => validTickets.value.findIndex((candidate) => candidate.id === ticket.value?.id) + 1,
);

useWakeLock(() => isOpen.value);
watch(ticket, () => {
  // Make sure that every ticket the user has opened is also available offline.
  if (ticket.value?.code && ticket.value.userId === userId.value)
    void ensureTicketCached(ticket.value.code).catch(() => undefined);
});
watch(validTickets, (current) => {
  const isShown = ({ id }: Ticket) => id === ticket.value?.id;
  const isStillHeld = tickets.some((candidate) => isShown(candidate) && !candidate.resaleStatus);
  // The ticket can be reissued, transferred or listed for resale while the dialog is open.
  ticket.value = isStillHeld ? (current.find(isShown) ?? ticket.value) : undefined;
});

function next(): void {
  ticket.value = validTickets.value[number.value % validTickets.value.length];
}
</script>

<template>
  <ModalDialog
    v-model="isOpen"
    :title="event ? (event.title ?? '') : t('ticketing.deletedEvent')"
    class="ticket day"
  >
    <template v-if="ticket?.code">
      <TicketCode
        :content="ticket.code"
        :short-code="ticket.shortCode"
        :label="t('ticketing.code')"
      />
      <div class="words" aria-live="polite">
        <p class="name">{{ ticket.attendeeName }}</p>
        <p class="strong">{{ typeName(ticket.type) }}</p>
        <TableSeat v-if="ticket.table" :seat="ticket.table" :event="event" />
        <TicketAddOns :ticket="ticket" />
        <TicketGate :key="ticket.id" :ticket-id="ticket.id" :holder-id="ticket.userId" />
        <p v-if="event">{{ formatDay(event) }} · {{ formatTimeRange(event) }}</p>
        <p v-if="event">{{ formatVenue(event) }}</p>
        <p>{{ t("ticketing.order", { number: ticket.orderNumber }) }}</p>
      </div>
      <p class="row small actions">
        <button v-if="validTickets.length > 1" type="button" class="button" @click="next">
          {{ t("ticketing.next", { number, count: validTickets.length }) }}
        </button>
        <WalletPass :key="ticket.id" :ticket="ticket" />
      </p>
    </template>
  </ModalDialog>
</template>

<style scoped>
/* Scanners need a dark code on a light background in every theme. */
.ticket {
  inline-size: 100vw;
  max-inline-size: none;
  block-size: 100dvh;
  max-block-size: none;
  border: 0;
  border-radius: 0;
  background: white;
  color: var(--ink);
}

.words {
  text-align: center;
}

.name {
  font: 700 var(--step-2) / 1.2 var(--display);
}

.actions {
  justify-content: center;
}
</style>
