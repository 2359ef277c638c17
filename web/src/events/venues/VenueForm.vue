<script setup lang="ts">
/** Creates or edits a saved venue. */
import { ref, watch } from "vue";
import AddressFields from "@/events/editor/venue/AddressFields.vue";
import { toLocation, toPlace, validatePlace } from "@/events/editor/venue/place";
import { saveErrorMessage, useSaveVenue, type Venue } from "@/events/venues/queries";
import { t } from "@/kit/language";

const { venue = undefined } = defineProps<{ venue?: Venue }>();
const emit = defineEmits<{ saved: [] }>();

const venueId = venue?.venueId ?? crypto.randomUUID();
const place = ref(toPlace(venue?.location));
const timeZone = ref(venue?.timeZone ?? "");
const { mutate: saveVenue, status, error, isLoading } = useSaveVenue();

function submit(): void {
  const location = toLocation(place.value);
  if (!location || validatePlace(place.value) || isLoading.value) return;
  saveVenue({ venueId, location, timeZone: timeZone.value || undefined });
}

watch(status, () => status.value === "success" && emit("saved"));
</script>

<template>
  <form class="stack" @submit.prevent="submit">
    <AddressFields v-model="place" v-model:time-zone="timeZone" required />
    <p v-if="error" class="notice">{{ saveErrorMessage(error) }}</p>
    <p>
      <button type="submit" class="button main" :aria-disabled="isLoading">
        {{ t("venues.save") }}
      </button>
    </p>
  </form>
</template>
