<script setup lang="ts">
/** Where one event is, once somebody comes to it. */
import { computed, useTemplateRef } from "vue";
import type { Event } from "@/events/queries";
import { MapView } from "@/events/map/lazy";
import { venuesOf } from "@/events/map/spots";
import { tiles } from "@/events/map/source";
import { useNear } from "@/kit/near";

// Coasts tell the region at most, tiles the street.
const ZOOM = tiles ? 15 : 7;

const { event } = defineProps<{ event: Event }>();
const element = useTemplateRef("element");
const isNear = useNear(element);
const spots = computed(() => venuesOf([event]));
</script>

<template>
  <div v-if="spots.length" ref="element">
    <MapView v-if="isNear" :spots="spots" :zoom="ZOOM" still />
  </div>
</template>

<style scoped>
div {
  display: grid;
  min-block-size: 16rem;
}
</style>
