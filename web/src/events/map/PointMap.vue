<script setup lang="ts">
/** A location picker. The user pans or clicks the map to position the pin at its centre. */
import type { Map as MapLibreMap } from "maplibre-gl";
import { watch } from "vue";
import type { LatLon } from "@/events/map/baseMap";
import MapFrame from "@/events/map/MapFrame.vue";
import AppIcon from "@/kit/components/AppIcon.vue";

const { cityCenter = undefined } = defineProps<{ cityCenter?: LatLon }>();
/** The pin's coordinates. While they are unset, the map shows the city centre. */
const point = defineModel<LatLon>();

const PIN_ZOOM = 15;
const CITY_ZOOM = 12;
let surface: MapLibreMap | undefined;
/** The last known centre of the map, used to detect panning by the user. */
let lastCenter = "";

function onMapCreated(map: MapLibreMap): void {
  surface = map;
  // Let the mouse wheel scroll the page, and zoom only around the pin so that the pin stays put.
  map.scrollZoom.disable();
  map.doubleClickZoom.disable();
  map.touchZoomRotate.disable();
  map.touchZoomRotate.enable({ around: "center" });
  map.touchZoomRotate.disableRotation();
  // On a touch screen, a swipe through the form must scroll the page and not move the pin.
  if (matchMedia("(pointer: coarse)").matches) {
    map.dragPan.disable();
    map.getCanvas().style.touchAction = "pan-y";
  }
  map.on("click", ({ lngLat }) => void (point.value = { lat: lngLat.lat, lon: lngLat.lng }));
  map.on("moveend", updatePointFromMap);
  lastCenter = pointKey(center(map));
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
  if (!surface) return;
  const newCenter = center(surface);
  if (pointKey(newCenter) === lastCenter) return;
  lastCenter = pointKey(newCenter);
  point.value = newCenter;
}

/** Centres the map on the pin. Without a pin, shows the city and leaves the pin unset. */
function centerMap(): void {
  const target = point.value ?? cityCenter;
  if (!surface || !target) return;
  lastCenter = pointKey(target);
  const zoom = point.value ? Math.max(surface.getZoom(), PIN_ZOOM) : CITY_ZOOM;
  // Do not animate, because a key press during the animation would set a wrong point.
  surface.jumpTo({ center: [target.lon, target.lat], zoom });
}

watch(point, (newPoint) => newPoint && pointKey(newPoint) !== lastCenter && centerMap());
watch([point, () => cityCenter], () => point.value || centerMap());
</script>

<template>
  <MapFrame @draw="onMapCreated">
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
