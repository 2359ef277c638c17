<script setup lang="ts">
/** The layout of the checkout and order pages: the event beside or above the main content. */
import type { Event } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import { usePromotion } from "@/ticketing/buying/promotion";
import EventSummary from "@/ticketing/tickets/EventSummary.vue";

const { event } = defineProps<{ event: Event | undefined }>();

const promotion = usePromotion();
</script>

<template>
  <div class="purchase">
    <header class="stack"><slot name="header" /></header>
    <EventSummary v-if="event" :event="event" class="event" large>
      <h2 v-if="event.isHidden">{{ event.title }}</h2>
      <h2 v-else>
        <RouterLink :to="{ ...eventRoute(event), query: promotion }">{{ event.title }}</RouterLink>
      </h2>
    </EventSummary>
    <div class="stack"><slot /></div>
  </div>
</template>

<style scoped>
.purchase {
  display: grid;
  grid-template-columns: minmax(0, 36rem);
  gap: var(--gap) var(--gap-large);
  align-items: start;
  justify-content: center;
}

@media (width >= 56rem) {
  .purchase {
    grid-template: auto 1fr / minmax(0, 36rem) 20rem;
  }

  .stack {
    grid-column: 1;
  }

  .event {
    grid-area: 1 / 2 / 3;
  }
}
</style>
