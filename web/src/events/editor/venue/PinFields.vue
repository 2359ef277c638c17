<script setup lang="ts">
/** Edits a venue's coordinates, which are used for directions and nearby search. */
import { computed, ref, useTemplateRef, watch } from "vue";
import {
  isAddressUnchanged,
  validatePlace,
  pointOf,
  type Place,
} from "@/events/editor/venue/place";
import { PointMap } from "@/events/map/lazy";
import { mapAvailable } from "@/events/map/source";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

const { cityCenter = undefined } = defineProps<{
  /** A point in the city, offered as a default position for the pin. */
  cityCenter?: { lat: number; lon: number };
}>();
const place = defineModel<Place>({ required: true });

const TIMEOUT_MS = 10_000;
const isOpen = ref(false);
const point = computed({
  get: () => pointOf(place.value),
  set: (position) => position && setCoordinates(position.lat, position.lon),
});
// Once shown, the map stays while the user retypes the city or the coordinates.
const hasBeenLocated = computed<boolean>((before) => before || Boolean(point.value ?? cityCenter));
const isLocating = ref(false);
const error = computed(() => (validatePlace(place.value) === "pin" ? t("editor.problem.pin") : ""));
/** Whether the address was edited while the coordinates still belong to the previous address. */
const isOutdated = computed(() => {
  const { lat, original } = place.value;
  return lat !== "" && lat === String(original?.lat ?? "") && !isAddressUnchanged(place.value);
});

function setCoordinates(lat: number, lon: number): void {
  place.value.lat = lat.toFixed(5);
  place.value.lon = lon.toFixed(5);
}

watch(error, (message) => message && (isOpen.value = true), { immediate: true });

async function locate(): Promise<void> {
  isLocating.value = true;
  try {
    const { coords } = await new Promise<GeolocationPosition>((resolve, reject) => {
      const options = { timeout: TIMEOUT_MS, enableHighAccuracy: true };
      navigator.geolocation.getCurrentPosition(resolve, reject, options);
    });
    setCoordinates(coords.latitude, coords.longitude);
  } catch {
    showToast(t("editor.noPosition"), "bad");
  }
  isLocating.value = false;
}

const summary = useTemplateRef("summary");

function pinCityCenter(): void {
  point.value = cityCenter;
  isOpen.value = true;
  summary.value?.focus();
}

function clear(): void {
  place.value.lat = place.value.lon = "";
}
</script>

<template>
  <p v-if="isOutdated" class="notice row small">
    {{ t("venues.pinOutdated") }}
    <button type="button" class="button" @click="clear">{{ t("venues.removePin") }}</button>
  </p>
  <div v-if="mapAvailable && hasBeenLocated" class="stack small">
    <!-- The wrapper reserves space while the map loads. -->
    <div class="map-frame"><PointMap v-model="point" :city-center="cityCenter" class="map" /></div>
    <p class="quiet small">{{ t("venues.pinHint") }}</p>
  </div>
  <p v-else-if="cityCenter && !point" class="notice row small">
    {{ t("venues.noPin") }}
    <button type="button" class="button" @click="pinCityCenter">
      {{ t("venues.useCityCenter") }}
    </button>
  </p>
  <details :open="isOpen" @toggle="isOpen = ($event.target as HTMLDetailsElement).open">
    <summary ref="summary">{{ t("venues.coordinates") }}</summary>
    <div class="stack">
      <p>
        <button type="button" class="button" :aria-disabled="isLocating" @click="locate">
          <AppIcon name="pin" />{{ t("editor.locate") }}
        </button>
      </p>
      <div class="fields">
        <FormField v-slot="{ bind }" :label="t('editor.lat')" :error="error">
          <input v-bind="bind" v-model="place.lat" autocomplete="off" />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('editor.lon')">
          <input v-bind="bind" v-model="place.lon" autocomplete="off" />
        </FormField>
      </div>
    </div>
  </details>
</template>

<style scoped>
summary {
  padding-block: 0.5rem;
  cursor: pointer;
}

.map-frame,
.map {
  block-size: 16rem;
}

.fields {
  display: grid;
  gap: var(--gap);
  grid-template-columns: 1fr 1fr;
}
</style>
