<script setup lang="ts">
/** A holder's tickets for one event, with their actions and the dialog that shows a code. */
import { ref } from "vue";
import type { Event } from "@/events/queries";
import TicketActions from "@/ticketing/tickets/TicketActions.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import TicketRow from "@/ticketing/tickets/TicketRow.vue";
import type { Ticket } from "@/ticketing/types";

const { event, tickets } = defineProps<{ event: Event | undefined; tickets: Ticket[] }>();

const openTicket = ref<Ticket>();
</script>

<template>
  <ul class="tickets stack">
    <TicketRow
      v-for="ticket in tickets"
      :key="ticket.id"
      :ticket="ticket"
      :event="event"
      @show="openTicket = ticket"
    />
  </ul>
  <TicketActions v-if="tickets.length && event" :event="event" :tickets="tickets" />
  <TicketDialog v-model="openTicket" :event="event" :tickets="tickets" />
</template>

<style scoped>
.tickets {
  padding-block-start: var(--gap);
  border-block-start: 2px dashed var(--line);
}
</style>
