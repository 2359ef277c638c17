<script setup lang="ts">
/** A map of events. After panning, the user can search around the new centre. */
import type { Map as MapLibreMap } from "maplibre-gl";
import { ref, shallowRef, watch } from "vue";
import { fitToPoints } from "@/events/map/baseMap";
import MapFrame from "@/events/map/MapFrame.vue";
import MapMarkers from "@/events/map/MapMarkers.vue";
import type { Spot } from "@/events/map/spots";
import { t } from "@/kit/language";

const {
  spots,
  picked = "",
  readOnly = false,
  zoom,
} = defineProps<{
  spots: Spot[];
  /** The ID of the spot to highlight. */
  picked?: string;
  /** Disables map gestures, so that they scroll the page instead. */
  readOnly?: boolean;
  /** The maximum initial zoom level. */
  zoom: number;
}>();
const emit = defineEmits<{ pick: [id: string]; search: [near: string] }>();

const surface = shallowRef<MapLibreMap>();
const isMoved = ref(false);

function onMapCreated(map: MapLibreMap): void {
  surface.value = map;
  map.on("dragend", () => void (isMoved.value = true));
  fitToPoints(map, spots, { maxZoom: zoom, animate: false });
}

/** Zooms in on a cluster, or cycles through its events if they all share one location. */
function onMarkerClick(cluster: Spot[]): void {
  const isSameLocation = new Set(cluster.map(({ lat, lon }) => `${lat},${lon}`)).size === 1;
  if (!isSameLocation && surface.value) return fitToPoints(surface.value, cluster, { maxZoom: 16 });
  const next = cluster[(cluster.findIndex(({ id }) => id === picked) + 1) % cluster.length];
  if (next) emit("pick", next.id);
}

function search(): void {
  const { lat, lng } = surface.value?.getCenter() ?? {};
  isMoved.value = false;
  emit("search", `${lat?.toFixed(3)},${lng?.toFixed(3)}`);
}

watch(
  () => spots,
  (newSpots) => {
    // If the user has panned the map, keep the view as long as it contains a result.
    const bounds = surface.value?.getBounds();
    const isAnyVisible =
      isMoved.value && newSpots.some(({ lon, lat }) => bounds?.contains([lon, lat]));
    if (surface.value && !isAnyVisible) fitToPoints(surface.value, newSpots, { maxZoom: zoom });
  },
);
</script>

<template>
  <MapFrame v-slot="{ surface: map }" :read-only="readOnly" @draw="onMapCreated">
    <MapMarkers
      :surface="map"
      :spots="spots"
      :picked="picked"
      :read-only="readOnly"
      @choose="onMarkerClick"
    />
    <button v-if="isMoved" type="button" class="button main search" @click="search">
      {{ t("map.search") }}
    </button>
  </MapFrame>
</template>

<style scoped>
.search {
  position: absolute;
  inset: 0.75rem auto auto 50%;
  translate: -50%;
  white-space: nowrap;
}
</style>
