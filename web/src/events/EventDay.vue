<script setup lang="ts">
/** An event's date, for lists that have only its title. The nights of a series share one title. */
import { useEvent } from "@/events/queries";
import { formatDay } from "@/kit/time";

const { eventId } = defineProps<{ eventId: string }>();
const { data: event } = useEvent(() => eventId);
</script>

<template>
  <span v-if="event?.date" class="quiet small">{{ formatDay(event) }}</span>
</template>

<style scoped>
span {
  font-weight: normal;
  white-space: nowrap;
}
</style>
