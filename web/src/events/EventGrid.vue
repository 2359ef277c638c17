<script setup lang="ts">
/** A responsive grid of event cards. */
import EventCard from "@/events/EventCard.vue";
import type { Event } from "@/events/queries";
import type { LinkSource } from "@/kit/saleSource";

const {
  events,
  picked = "",
  source = undefined,
} = defineProps<{ events: Event[]; picked?: string; source?: LinkSource }>();
defineEmits<{ highlight: [id: string] }>();
</script>

<template>
  <ul class="grid">
    <li
      v-for="(event, index) in events"
      :key="event.eventId"
      :class="{ picked: event.eventId === picked }"
      @pointerenter="$emit('highlight', event.eventId)"
      @focusin="$emit('highlight', event.eventId)"
    >
      <EventCard :event="event" :first="index === 0" :source="source" />
    </li>
  </ul>
</template>

<style scoped>
.picked {
  outline: 2px solid var(--lamp);
  outline-offset: 0.5rem;
  border-radius: var(--radius-large);
}
</style>
