<script setup lang="ts">
/** What else there is to do with the tickets of a night: print them, note the night, give them back. */
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { save } from "@/ticketing/files";
import { printed, printedOrder } from "@/ticketing/tickets/printed";
import type { Ticket } from "@/ticketing/queries";

const { event, tickets } = defineProps<{ event: Event; tickets: Ticket[] }>();

/** As many tickets as one document has. */
const MAX_PAGES = 100;

async function print(): Promise<void> {
  const name = `${event.title ?? "EvenToNight"}.pdf`;
  const good = tickets.filter(({ code }) => code);
  if (good.length <= MAX_PAGES) return save(printed(event.eventId), name);
  for (const id of new Set(good.map(({ orderId }) => orderId))) await save(printedOrder(id), name);
}
</script>

<template>
  <p class="row small">
    <template v-if="tickets.some((ticket) => ticket.code)">
      <button type="button" class="button" @click="print">{{ t("ticketing.pdf") }}</button>
      <a :href="`/api/events/${event.eventId}/calendar`" class="button">
        <AppIcon name="calendar" />{{ t("event.calendar") }}
      </a>
    </template>
    <RouterLink
      v-if="tickets.some((ticket) => ticket.price.amount && ticket.status.value === 'ACTIVE')"
      :to="{ name: 'chat', query: { with: event.creatorId, event: event.eventId } }"
      class="button"
    >
      {{ t("ticketing.askRefund") }}
    </RouterLink>
  </p>
</template>
