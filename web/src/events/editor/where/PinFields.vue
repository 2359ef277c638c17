<script setup lang="ts">
/** A place's coordinates, for directions and for who searches near them. */
import { computed, ref, useTemplateRef, watch } from "vue";
import { isAddressFound, placeProblem, pointOf, type Place } from "@/events/editor/where/place";
import { PointMap } from "@/events/map/lazy";
import type { Spot } from "@/events/map/spots";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";

const { spots, middle = undefined } = defineProps<{
  /** Places that are known, to find one's way by. */
  spots: Spot[];
  /** A point in the city, for who does not set a better one. */
  middle?: { lat: number; lon: number };
}>();
const place = defineModel<Place>({ required: true });

const WAIT_MS = 10_000;
const isOpen = ref(false);
const point = computed({
  get: () => pointOf(place.value),
  set: (found) => found && set(found.lat, found.lon),
});
const isLocating = ref(false);
const error = computed(() => (placeProblem(place.value) === "pin" ? t("editor.problem.pin") : ""));
/** Whether they are still those of another address. */
const isOld = computed(() => {
  const { lat, found } = place.value;
  return lat !== "" && lat === String(found?.lat ?? "") && !isAddressFound(place.value);
});

function set(lat: number, lon: number): void {
  place.value.lat = lat.toFixed(5);
  place.value.lon = lon.toFixed(5);
}

// What is wrong in here has to be seen.
watch(
  () => error.value !== "" || isOld.value,
  (isWrong) => isWrong && (isOpen.value = true),
  { immediate: true },
);

async function locate(): Promise<void> {
  isLocating.value = true;
  try {
    const { coords } = await new Promise<GeolocationPosition>((resolve, reject) => {
      const options = { timeout: WAIT_MS, enableHighAccuracy: true };
      navigator.geolocation.getCurrentPosition(resolve, reject, options);
    });
    set(coords.latitude, coords.longitude);
  } catch {
    tell(t("editor.noPosition"), "bad");
  }
  isLocating.value = false;
}

const summary = useTemplateRef("summary");

function takeMiddle(): void {
  point.value = middle;
  isOpen.value = true;
  summary.value?.focus();
}

function clear(): void {
  place.value.lat = place.value.lon = "";
}
</script>

<template>
  <p v-if="place.city.trim() && !point" class="notice row small">
    {{ t("editor.noPin") }}
    <button v-if="middle" type="button" class="button" @click="takeMiddle">
      {{ t("editor.cityPin") }}
    </button>
  </p>
  <details :open="isOpen" @toggle="isOpen = ($event.target as HTMLDetailsElement).open">
    <summary ref="summary">{{ t("editor.pin") }}</summary>
    <div class="stack">
      <p v-if="isOld" class="notice small">
        {{ t("editor.pinOld") }}
        <button type="button" class="button plain" @click="clear">
          {{ t("editor.pinClear") }}
        </button>
      </p>
      <template v-if="isOpen">
        <p class="quiet small">{{ t("editor.pinHint") }}</p>
        <!-- It has its room before it is there. -->
        <div class="room"><PointMap v-model="point" :spots="spots" class="map" /></div>
      </template>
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

.room,
.map {
  block-size: 20rem;
}

.fields {
  display: grid;
  gap: var(--gap);
  grid-template-columns: 1fr 1fr;
}
</style>
