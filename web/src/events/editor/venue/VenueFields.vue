<script setup lang="ts">
/** The venue fields of an event. Entering a previous venue's name fills in its address. */
import { computed } from "vue";
import { usePreviousVenues, useWorldCities } from "@/events/editor/queries";
import { zoneLabel } from "@/events/editor/schedule/schedule";
import { suggestCities } from "@/events/editor/venue/cities";
import PinFields from "@/events/editor/venue/PinFields.vue";
import {
  isAddressUnchanged,
  toPlace,
  validatePlace,
  pointOf,
  type Place,
} from "@/events/editor/venue/place";
import { useVenueTimeZone } from "@/events/editor/venue/timeZone";
import { useCities } from "@/events/queries";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const place = defineModel<Place>({ required: true });
const timeZone = defineModel<string>("timeZone", { required: true });

const venues = usePreviousVenues();
const eventCities = useCities();
const worldCities = useWorldCities();
const cities = computed(
  () => new Set([...eventCities.value, ...suggestCities(worldCities.value, place.value.city)]),
);
const { isKnown, cityCenter, spots, matchingCities, selectedCity } = useVenueTimeZone(
  place,
  timeZone,
);
const zoneHint = computed(() => {
  if (!place.value.city.trim()) return "";
  const zone = zoneLabel(timeZone.value);
  return t(isKnown.value ? "editor.cityZone" : "editor.cityUnknown", { zone });
});
const problem = computed(() => validatePlace(place.value));

/**
 * Fills in a previous venue's address, unless the user has entered a different address.
 *
 * This runs on `change` rather than on each keystroke, because "Arena" may be the prefix of another
 * venue's name.
 */
function fillAddress(): void {
  const venue = venues.value.find(({ location }) => location?.name === place.value.name);
  const mayOverwrite =
    isAddressUnchanged(place.value) || !(place.value.road + place.value.city).trim();
  if (!venue?.location || !mayOverwrite) return;
  place.value = toPlace(venue.location);
  timeZone.value = venue.timeZone ?? timeZone.value;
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
        @change="fillAddress"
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
    <p v-if="matchingCities.length > 1 && !pointOf(place)" class="row small">
      {{ t("editor.namesakes") }}
      <button
        v-for="match in matchingCities"
        :key="match.timeZone"
        type="button"
        class="chip"
        :aria-pressed="match.timeZone === timeZone"
        @click="selectedCity = match"
      >
        {{ zoneLabel(match.timeZone) }}
      </button>
    </p>
    <datalist id="known-places">
      <option v-for="{ location } in venues" :key="location?.name ?? ''" :value="location?.name">
        {{ location?.city }}
      </option>
    </datalist>
    <datalist id="known-cities">
      <option v-for="city in cities" :key="city" :value="city" />
    </datalist>
    <PinFields v-model="place" :spots="spots" :city-center="cityCenter" />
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
