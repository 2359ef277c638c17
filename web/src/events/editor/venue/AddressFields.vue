<script setup lang="ts">
/** Edits a venue's name, address and coordinates, and derives its time zone from them. */
import { computed, useTemplateRef } from "vue";
import { zoneLabel } from "@/events/editor/schedule/schedule";
import AddressSearch from "@/events/editor/venue/AddressSearch.vue";
import { cityLabel, useCityMatch } from "@/events/editor/venue/cities";
import PinFields from "@/events/editor/venue/PinFields.vue";
import {
  pointOf,
  toPlace,
  validatePlace,
  type Location,
  type Place,
} from "@/events/editor/venue/place";
import { useVenueTimeZone } from "@/events/editor/venue/timeZone";
import { useHasGeocoder } from "@/events/venues/queries";
import FormField from "@/kit/components/FormField.vue";
import { searchKey, t } from "@/kit/language";

const { required = false } = defineProps<{
  /** Whether the name and the city must be filled in. */
  required?: boolean;
}>();
const place = defineModel<Place>({ required: true });
const timeZone = defineModel<string>("timeZone", { required: true });

const nameInput = useTemplateRef<HTMLInputElement>("nameInput");
const hasGeocoder = useHasGeocoder();
const { city, suggestions, typedName, isTyping, onInput, choose, reset } = useCityMatch(place);
useVenueTimeZone(place, city, timeZone);

const cityHint = computed(() => {
  if (!place.value.city.trim() || !timeZone.value) return "";
  const isKnown = city.value || pointOf(place.value) || isTyping.value || suggestions.value.length;
  return t(isKnown ? "venues.timeZone" : "venues.unknownCity", { zone: zoneLabel(timeZone.value) });
});
const isTypedNameListed = computed(() =>
  suggestions.value.some(({ name }) => searchKey(name) === searchKey(typedName.value ?? "")),
);

function fillAddress(location: Location): void {
  reset();
  place.value = toPlace({ ...location, name: location.name ?? place.value.name });
  nameInput.value?.focus();
}
</script>

<template>
  <AddressSearch v-if="hasGeocoder" @choose="fillAddress" />
  <FormField
    v-slot="{ bind }"
    :label="t('editor.venueName')"
    :error="validatePlace(place) === 'place' ? t('editor.problem.place') : ''"
  >
    <input
      v-bind="bind"
      ref="nameInput"
      v-model="place.name"
      :required="required"
      maxlength="500"
      autocomplete="off"
    />
  </FormField>
  <div class="fields">
    <FormField v-slot="{ bind }" :label="t('editor.street')">
      <input v-bind="bind" v-model="place.road" maxlength="500" autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('editor.city')" :hint="cityHint">
      <input
        v-bind="bind"
        :value="place.city"
        :required="required"
        maxlength="200"
        autocomplete="off"
        @input="onInput"
        @blur="isTyping = false"
        @keydown.enter.prevent="isTyping = false"
      />
    </FormField>
  </div>
  <div v-if="suggestions.length" class="stack small">
    <div class="row small" role="group" :aria-label="t('venues.suggestions')">
      <button
        v-for="suggestion in suggestions"
        :key="`${suggestion.lat},${suggestion.lon}`"
        type="button"
        class="chip"
        :aria-pressed="suggestion === city"
        @click="choose(suggestion)"
      >
        {{ cityLabel(suggestion) }}
      </button>
      <button v-if="!isTypedNameListed" type="button" class="chip" @click="choose(null)">
        {{ t("venues.otherTown") }}
      </button>
    </div>
    <p class="quiet small">
      <a href="https://www.geonames.org/" target="_blank" rel="noopener">
        {{ t("venues.cityCredit") }}
      </a>
    </p>
  </div>
  <PinFields v-model="place" :city-center="city" />
</template>

<style scoped>
.fields {
  display: grid;
  gap: var(--gap);
  align-items: start;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 12rem), 1fr));
}

a {
  color: inherit;
}
</style>
