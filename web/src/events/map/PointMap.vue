<script setup lang="ts">
/** A location picker. The user pans or clicks the map to position the pin at its centre. */
import type { Map as MapLibreMap } from "maplibre-gl";
import { watch } from "vue";
import { fitToPoints, type LatLon } from "@/events/map/baseMap";
import MapFrame from "@/events/map/MapFrame.vue";
import MapMarkers from "@/events/map/MapMarkers.vue";
import { tileUrl } from "@/events/map/source";
import type { Spot } from "@/events/map/spots";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { spots } = defineProps<{
  /** Known venues, shown as landmarks. */
  spots: Spot[];
}>();
/** The pin's coordinates. While they are unset, the map shows the known venues. */
const point = defineModel<LatLon>();

const PIN_ZOOM = tileUrl ? 15 : 10;
let surface: MapLibreMap | undefined;
/** The last known centre of the map, used to detect panning by the user. */
let lastCenter = "";
let isFitting = false;

function onMapCreated(map: MapLibreMap): void {
  surface = map;
  // Let the mouse wheel scroll the page, and zoom only around the pin so that the pin stays put.
  map.scrollZoom.disable();
  map.doubleClickZoom.disable();
  map.touchZoomRotate.disable();
  map.touchZoomRotate.enable({ around: "center" });
  map.touchZoomRotate.disableRotation();
  map.on("click", ({ lngLat }) => void (point.value = { lat: lngLat.lat, lon: lngLat.lng }));
  map.on("moveend", updatePointFromMap);
  centerMap();
}

/** Formats coordinates for comparison, with a precision of about one metre. */
function pointKey({ lat, lon }: LatLon): string {
  return `${lat.toFixed(5)},${lon.toFixed(5)}`;
}

function center(map: MapLibreMap): LatLon {
  const { lat, lng } = map.getCenter().wrap();
  return { lat, lon: lng };
}

function updatePointFromMap(): void {
  if (!surface || isFitting) return;
  const newCenter = center(surface);
  if (pointKey(newCenter) === lastCenter) return;
  lastCenter = pointKey(newCenter);
  point.value = newCenter;
}

/** Centres the map on the pin. Without a pin, shows the known venues and leaves the pin unset. */
function centerMap(): void {
  if (!surface) return;
  if (point.value) {
    lastCenter = pointKey(point.value);
    const zoom = Math.max(surface.getZoom(), PIN_ZOOM);
    // Do not animate, because a key press during the animation would set a wrong point.
    surface.jumpTo({ center: [point.value.lon, point.value.lat], zoom });
    return;
  }
  isFitting = true;
  fitToPoints(surface, spots, { maxZoom: PIN_ZOOM, animate: false });
  isFitting = false;
  lastCenter = pointKey(center(surface));
}

function onMarkerClick([spot]: Spot[]): void {
  if (spot) point.value = { lat: spot.lat, lon: spot.lon };
}

watch(point, (newPoint) => newPoint && pointKey(newPoint) !== lastCenter && centerMap());
watch(
  () => spots,
  () => point.value || centerMap(),
);
</script>

<template>
  <MapFrame v-slot="{ surface: map }" :fallback="t('editor.pinNoMap')" @draw="onMapCreated">
    <MapMarkers :surface="map" :spots="spots" @choose="onMarkerClick" />
    <AppIcon name="pin" class="pin" :class="{ set: point }" />
  </MapFrame>
</template>

<style scoped>
/* Align the tip of the pin with the centre of the map. */
.pin {
  position: absolute;
  inset: 50% auto auto 50%;
  translate: -50% -87.5%;
  inline-size: 3rem;
  block-size: 3rem;
  pointer-events: none;
  fill: var(--ground);
  color: var(--accent);
}

.pin.set {
  fill: var(--lamp);
  color: var(--on-lamp);
}
</style>
