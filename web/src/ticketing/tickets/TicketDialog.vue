<script setup lang="ts">
/** A ticket for the door: its code as bright and as large as the screen allows. */
import { computed, watch } from "vue";
import { place, type Event } from "@/events/queries";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { day, hours } from "@/kit/time";
import { keepTicket } from "@/ticketing/tickets/kept";
import { typeName } from "@/ticketing/offers";
import type { Ticket } from "@/ticketing/queries";
import TicketCode from "@/ticketing/tickets/TicketCode.vue";
import WalletPass from "@/ticketing/tickets/WalletPass.vue";
import { useWakeLock } from "@/ticketing/wakeLock";

const { event, tickets } = defineProps<{ event: Event | undefined; tickets: Ticket[] }>();
const ticket = defineModel<Ticket>();

const isOpen = computed({
  get: () => ticket.value !== undefined,
  set: (open) => {
    if (!open) ticket.value = undefined;
  },
});
const good = computed(() => tickets.filter((one) => one.code));
const number = computed(() => good.value.findIndex((one) => one.id === ticket.value?.id) + 1);

useWakeLock(() => isOpen.value);
watch(isOpen, () => {
  // What was opened once opens without a network, too.
  if (ticket.value?.code) void keepTicket(ticket.value.code).catch(() => undefined);
});

function next(): void {
  ticket.value = good.value[number.value % good.value.length];
}
</script>

<template>
  <ModalDialog
    v-model="isOpen"
    :title="event ? (event.title ?? '') : t('ticketing.deletedEvent')"
    class="ticket day"
  >
    <template v-if="ticket?.code">
      <TicketCode :content="ticket.code" :label="t('ticketing.code')" />
      <div class="words" aria-live="polite">
        <p class="name">{{ ticket.attendeeName }}</p>
        <p class="strong">{{ typeName(ticket.type) }}</p>
        <p v-if="event">{{ day(event) }} · {{ hours(event) }}</p>
        <p v-if="event">{{ place(event) }}</p>
      </div>
      <p class="row small actions">
        <button v-if="good.length > 1" type="button" class="button" @click="next">
          {{ t("ticketing.next", { number, count: good.length }) }}
        </button>
        <WalletPass :key="ticket.id" :ticket-id="ticket.id" />
      </p>
    </template>
  </ModalDialog>
</template>

<style scoped>
/* Scanners need dark on light, whatever the theme. */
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
