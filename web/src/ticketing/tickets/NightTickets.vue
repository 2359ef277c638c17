<script setup lang="ts">
/** A night with the tickets that somebody has for it. */
import { computed, ref } from "vue";
import { Failure } from "@/api/failure";
import { place, useEvent } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import { t } from "@/kit/language";
import { day, hours } from "@/kit/time";
import NightActions from "@/ticketing/tickets/NightActions.vue";
import { typeName } from "@/ticketing/offers";
import { useTickets, type Ticket } from "@/ticketing/queries";
import { isPaid, state } from "@/ticketing/states";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import ReturnTicket from "@/ticketing/tickets/ReturnTicket.vue";

const { eventId } = defineProps<{ eventId: string }>();

const event = useEvent(() => eventId);
const tickets = useTickets(() => eventId);
const paid = computed(() => tickets.data.value?.filter(isPaid) ?? []);
/** Tickets outlive their night's page, and still open its door. */
const isDeleted = computed(
  () => event.error.value instanceof Failure && event.error.value.status === 404,
);
const opened = ref<Ticket>();
</script>

<template>
  <article class="panel stack">
    <h3 v-if="isDeleted">{{ t("ticketing.deletedEvent") }}</h3>
    <LoadedData v-else v-slot="{ data: night }" :query="event">
      <header>
        <p class="when">{{ day(night) }} · {{ hours(night) }}</p>
        <h3>
          <RouterLink :id="`night-${eventId}`" :to="{ name: 'event', params: { id: eventId } }">
            {{ night.title }}
          </RouterLink>
        </h3>
        <p class="quiet small">{{ place(night) }}</p>
      </header>
    </LoadedData>
    <template v-if="event.data.value || isDeleted">
      <LoadedData :query="tickets">
        <ul class="tickets stack small">
          <li v-for="ticket in paid" :key="ticket.id" class="row apart">
            <span class="text">
              <span class="strong">{{ ticket.attendeeName }}</span>
              <span class="quiet small line">
                {{ [typeName(ticket.type), state(ticket)].filter(Boolean).join(" · ") }}
              </span>
            </span>
            <button v-if="ticket.code" type="button" class="button main" @click="opened = ticket">
              <AppIcon name="ticket" />{{ t("ticketing.show") }}
              <span class="unseen">{{ ticket.attendeeName }}</span>
            </button>
            <ReturnTicket
              v-if="ticket.code && !ticket.price.amount && event.data.value?.status === 'PUBLISHED'"
              :ticket="ticket"
            />
          </li>
        </ul>
        <NightActions
          v-if="paid.length && event.data.value"
          :event="event.data.value"
          :tickets="paid"
        />
      </LoadedData>
      <TicketDialog v-model="opened" :event="event.data.value" :tickets="paid" />
    </template>
  </article>
</template>

<style scoped>
.when {
  color: var(--accent);
  font-weight: 650;
}

h3 a {
  color: inherit;
  text-decoration: none;
}

.tickets .row {
  flex-wrap: nowrap;
}

.tickets .button {
  flex: none;
}

.text {
  min-inline-size: 0;
  overflow-wrap: anywhere;
}

.line {
  display: block;
}
</style>
