<script setup lang="ts">
/** Valid tickets with their QR codes. The slot holds further actions for a ticket. */
import { t } from "@/kit/language";
import TicketAddOns from "@/ticketing/add-ons/TicketAddOns.vue";
import { typeName } from "@/ticketing/offers";
import TicketCode from "@/ticketing/tickets/TicketCode.vue";
import type { Ticket } from "@/ticketing/types";
import { useWakeLock } from "@/ticketing/wakeLock";

const { tickets } = defineProps<{ tickets: Ticket[] }>();
const emit = defineEmits<{ open: [ticket: Ticket] }>();

useWakeLock(() => tickets.length > 0);
</script>

<template>
  <ul class="stack">
    <li v-for="(ticket, index) in tickets" :key="ticket.id" class="panel day">
      <div class="stack small holder">
        <p class="quiet">
          {{ t("confirmation.ticket", { number: index + 1, count: tickets.length }) }}
        </p>
        <p class="name">{{ ticket.attendeeName }}</p>
        <p class="strong">{{ typeName(ticket.type) }}</p>
        <TicketAddOns :ticket="ticket" />
        <p>
          <button type="button" class="button" @click="emit('open', ticket)">
            {{ t("confirmation.fullScreen") }}
            <span class="unseen">{{ ticket.attendeeName }}</span>
          </button>
        </p>
        <div v-if="$slots.default"><slot :ticket="ticket" /></div>
      </div>
      <div class="code">
        <TicketCode
          :content="ticket.code ?? ''"
          :short-code="ticket.shortCode"
          :label="t('ticketing.code')"
        />
      </div>
    </li>
  </ul>
</template>

<style scoped>
li {
  display: grid;
  grid-template-columns: minmax(0, 1fr) min(12rem, 52%);
  gap: var(--gap-small);
  align-items: center;
  background: white;
  color: var(--ink);
}

.name {
  font: 700 var(--step-1) / 1.2 var(--display);
}

.code {
  padding-inline-start: var(--gap-small);
  border-inline-start: 2px dashed var(--line);
}
</style>
