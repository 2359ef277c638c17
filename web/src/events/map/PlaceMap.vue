<script setup lang="ts">
/** A map of an event's venue, loaded when it scrolls into view. Renders nothing without tiles. */
import { computed, useTemplateRef } from "vue";
import { MapView } from "@/events/map/lazy";
import { mapAvailable } from "@/events/map/source";
import { venuesOf } from "@/events/map/spots";
import type { Event } from "@/events/queries";
import { useHasBeenVisible } from "@/kit/viewport";

const ZOOM = 15;

const { event } = defineProps<{ event: Event }>();
const element = useTemplateRef("element");
const hasBeenVisible = useHasBeenVisible(element);
const spots = computed(() => venuesOf([event]));
</script>

<template>
  <div v-if="mapAvailable && spots.length" ref="element">
    <MapView v-if="hasBeenVisible" :spots="spots" :zoom="ZOOM" read-only />
  </div>
</template>

<style scoped>
div {
  display: grid;
  min-block-size: 16rem;
}
</style>
