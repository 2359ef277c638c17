<script setup lang="ts">
/** The valid tickets of one order with their QR codes, the PDF and the calendar entry. */
import { computed, ref } from "vue";
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { downloadDocument } from "@/ticketing/files";
import { typeName } from "@/ticketing/offers";
import { useTickets } from "@/ticketing/queries";
import { fetchOrderPdf } from "@/ticketing/tickets/pdf";
import TicketCode from "@/ticketing/tickets/TicketCode.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import type { Order, Ticket } from "@/ticketing/types";

const { order, event } = defineProps<{ order: Order; event: Event | undefined }>();

const query = useTickets(() => order.eventId);
const tickets = computed(
  () => query.data.value?.filter(({ orderId, code }) => orderId === order.id && code) ?? [],
);
const openTicket = ref<Ticket>();

function downloadPdf(): Promise<void> {
  return downloadDocument(fetchOrderPdf(order.id), `EvenToNight-${order.orderNumber}.pdf`);
}
</script>

<template>
  <QueryResult :query="query">
    <template v-if="tickets.length">
      <p class="row small actions">
        <a
          v-if="event && !event.isHidden"
          :href="`/api/events/${event.eventId}/calendar`"
          class="button"
        >
          <AppIcon name="calendar" />{{ t("event.calendar") }}
        </a>
        <button type="button" class="button" @click="downloadPdf">{{ t("ticketing.pdf") }}</button>
      </p>
      <ul class="stack">
        <li v-for="(ticket, index) in tickets" :key="ticket.id" class="panel day">
          <div class="stack small holder">
            <p class="quiet">
              {{ t("confirmation.ticket", { number: index + 1, count: tickets.length }) }}
            </p>
            <p class="name">{{ ticket.attendeeName }}</p>
            <p class="strong">{{ typeName(ticket.type) }}</p>
            <p>
              <button type="button" class="button" @click="openTicket = ticket">
                {{ t("confirmation.fullScreen") }}
                <span class="unseen">{{ ticket.attendeeName }}</span>
              </button>
            </p>
          </div>
          <div class="code">
            <TicketCode :content="ticket.code ?? ''" :label="t('ticketing.code')" />
          </div>
        </li>
      </ul>
    </template>
    <TicketDialog v-model="openTicket" :event="event" :tickets="tickets" />
  </QueryResult>
</template>

<style scoped>
.actions .button {
  flex: auto;
}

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
