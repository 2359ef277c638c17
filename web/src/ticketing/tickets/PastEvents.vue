<script setup lang="ts">
/** The user's tickets for completed or cancelled events. Hidden if there are none. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import { useTicketedEvents } from "@/ticketing/queries";
import EventTickets from "@/ticketing/tickets/EventTickets.vue";
import { useOngoingEvents } from "@/ticketing/tickets/ongoing";

const { status, title } = defineProps<{ status: "CANCELLED" | "COMPLETED"; title: string }>();

const events = useTicketedEvents(status);
const ongoing = useOngoingEvents();
const ids = computed(() => {
  const eventIds = uniqueItems(events.data.value, String);
  return eventIds.filter((id) => !ongoing.value.includes(id));
});
</script>

<template>
  <section v-if="ids.length" class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <EventTickets v-for="id in ids" :key="id" :event-id="id" />
    <LoadMoreButton :list="events" />
  </section>
</template>
