<script setup lang="ts">
/** The valid tickets of one order with their QR codes, the PDF and the calendar entry. */
import { computed, ref } from "vue";
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useTickets } from "@/ticketing/queries";
import { downloadOrderPdf } from "@/ticketing/tickets/downloads";
import TicketCards from "@/ticketing/tickets/TicketCards.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import type { Order, Ticket } from "@/ticketing/types";

const { order, event } = defineProps<{ order: Order; event: Event | undefined }>();

const query = useTickets(() => order.eventId);
const heldTickets = computed(
  () => query.data.value?.filter(({ orderId }) => orderId === order.id) ?? [],
);
const tickets = computed(() => heldTickets.value.filter(({ code }) => code));
const openTicket = ref<Ticket>();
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
        <button type="button" class="button" @click="downloadOrderPdf(order.id)">
          {{ t("ticketing.pdf") }}
        </button>
      </p>
      <TicketCards :tickets="tickets" @open="openTicket = $event" />
    </template>
    <TicketDialog v-model="openTicket" :event="event" :tickets="heldTickets" />
  </QueryResult>
</template>

<style scoped>
.actions .button {
  flex: auto;
}
</style>
