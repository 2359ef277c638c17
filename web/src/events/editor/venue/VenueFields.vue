<script setup lang="ts">
/** The venue section of the event editor. The organizer picks a saved venue or enters a new one. */
import { computed, ref } from "vue";
import AddressFields from "@/events/editor/venue/AddressFields.vue";
import {
  formatAddress,
  toLocation,
  toPlace,
  validatePlace,
  pointOf,
  type Place,
} from "@/events/editor/venue/place";
import { directionsUrl } from "@/events/map/directions";
import { useSavedVenues, useSaveVenue } from "@/events/venues/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { canForAllEvents } from "@/teams/acting";

const place = defineModel<Place>({ required: true });
const timeZone = defineModel<string>("timeZone", { required: true });

const { data: venues } = useSavedVenues();
const { mutate: saveVenue, isLoading: isSaving } = useSaveVenue();
// Picking a venue re-creates the fields, so that they do not overwrite its saved time zone.
const fieldsKey = ref(0);
const location = computed(() => (validatePlace(place.value) ? null : toLocation(place.value)));
const savedVenue = computed(() =>
  venues.value?.find(
    ({ location: { name, city } }) =>
      name === location.value?.name && city === location.value?.city,
  ),
);
const isSaved = computed(
  () =>
    savedVenue.value?.timeZone === timeZone.value &&
    addressKey(toPlace(savedVenue.value.location)) === addressKey(place.value),
);
const saveLabel = computed(() => {
  if (isSaved.value) return t("venues.isSaved");
  return t(savedVenue.value ? "venues.update" : "venues.saveForLater");
});
const selectedId = computed({
  get: () => savedVenue.value?.venueId ?? "",
  set(id) {
    const venue = venues.value?.find(({ venueId }) => venueId === id);
    place.value = toPlace(venue?.location);
    timeZone.value = venue?.timeZone ?? timeZone.value;
    fieldsKey.value += 1;
  },
});

function addressKey(fields: Place): string {
  return JSON.stringify([fields.road.trim(), pointOf(fields)]);
}

function save(): void {
  if (!location.value || isSaved.value || isSaving.value) return;
  const venueId = savedVenue.value?.venueId ?? crypto.randomUUID();
  saveVenue({ venueId, location: location.value, timeZone: timeZone.value });
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("event.where") }}</legend>
    <FormField v-if="venues?.length" v-slot="{ bind }" :label="t('venues.title')">
      <select v-bind="bind" v-model="selectedId">
        <option value="">{{ t("venues.new") }}</option>
        <option v-for="venue in venues" :key="venue.venueId" :value="venue.venueId">
          {{ venue.location.name }}, {{ formatAddress(venue.location) }}
        </option>
      </select>
    </FormField>
    <AddressFields :key="fieldsKey" v-model="place" v-model:time-zone="timeZone" />
    <p v-if="location?.city" class="row">
      <button
        v-if="location.name && venues && canForAllEvents('edit-events')"
        type="button"
        class="button"
        :aria-disabled="isSaved || isSaving"
        @click="save"
      >
        <AppIcon :name="isSaved ? 'check' : 'star'" />{{ saveLabel }}
      </button>
      <a :href="directionsUrl(location)" target="_blank" rel="noopener">
        {{ t("venues.previewDirections") }}
      </a>
    </p>
  </fieldset>
</template>
