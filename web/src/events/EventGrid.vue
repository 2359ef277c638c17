<script setup lang="ts">
/** A responsive grid of event cards. */
import EventCard from "@/events/EventCard.vue";
import type { Event } from "@/events/queries";

const { events, picked = "" } = defineProps<{ events: Event[]; picked?: string }>();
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
      <EventCard :event="event" :first="index === 0" />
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
