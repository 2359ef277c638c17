<script setup lang="ts">
/** Where an event is; places of earlier events fill in their address. */
import { computed } from "vue";
import { zoneLabel } from "@/events/editor/when/when";
import { suggested } from "@/events/editor/where/cities";
import PinFields from "@/events/editor/where/PinFields.vue";
import {
  isAddressFound,
  placeOf,
  placeProblem,
  pointOf,
  type Place,
} from "@/events/editor/where/place";
import { useZoneOfPlace } from "@/events/editor/where/timeZone";
import { useEarlierPlaces, useWorldCities } from "@/events/editor/queries";
import { useCities } from "@/events/queries";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const place = defineModel<Place>({ required: true });
const timeZone = defineModel<string>("timeZone", { required: true });

const places = useEarlierPlaces();
const [withEvents, world] = [useCities(), useWorldCities()];
const cities = computed(
  () => new Set([...withEvents.value, ...suggested(world.value, place.value.city)]),
);
const { isKnown, middle, spots, namesakes, meant } = useZoneOfPlace(place, timeZone);
const zoneHint = computed(() => {
  if (!place.value.city.trim()) return "";
  const zone = zoneLabel(timeZone.value);
  return t(isKnown.value ? "editor.cityZone" : "editor.cityUnknown", { zone });
});
const problem = computed(() => placeProblem(place.value));

/**
 * Fills in the address of a place that is known, unless another one was typed.
 *
 * Not at each key: "Arena" may be the beginning of a name in another town.
 */
function fill(): void {
  const found = places.value.find(({ location }) => location?.name === place.value.name);
  const isFree = isAddressFound(place.value) || !(place.value.road + place.value.city).trim();
  if (!found?.location || !isFree) return;
  place.value = placeOf(found.location);
  timeZone.value = found.timeZone ?? timeZone.value;
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("event.where") }}</legend>
    <FormField
      v-slot="{ bind }"
      :label="t('editor.placeName')"
      :error="problem === 'place' ? t('editor.problem.place') : ''"
    >
      <input
        v-bind="bind"
        v-model="place.name"
        list="known-places"
        maxlength="500"
        autocomplete="off"
        @change="fill"
      />
    </FormField>
    <div class="fields">
      <FormField v-slot="{ bind }" :label="t('editor.road')">
        <input v-bind="bind" v-model="place.road" maxlength="500" autocomplete="off" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.city')" :hint="zoneHint">
        <input
          v-bind="bind"
          v-model="place.city"
          list="known-cities"
          maxlength="500"
          autocomplete="off"
        />
      </FormField>
    </div>
    <p v-if="namesakes.length > 1 && !pointOf(place)" class="row small">
      {{ t("editor.namesakes") }}
      <button
        v-for="one in namesakes"
        :key="one.timeZone"
        type="button"
        class="chip"
        :aria-pressed="one.timeZone === timeZone"
        @click="meant = one"
      >
        {{ zoneLabel(one.timeZone) }}
      </button>
    </p>
    <datalist id="known-places">
      <option v-for="{ location } in places" :key="location?.name ?? ''" :value="location?.name">
        {{ location?.city }}
      </option>
    </datalist>
    <datalist id="known-cities">
      <option v-for="city in cities" :key="city" :value="city" />
    </datalist>
    <PinFields v-model="place" :spots="spots" :middle="middle" />
  </fieldset>
</template>

<style scoped>
.fields {
  display: grid;
  gap: var(--gap);
  align-items: start;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 12rem), 1fr));
}
</style>
