<script setup lang="ts">
/** Lists an organization's saved venues, and lets it add, edit and delete them. */
import { ref, shallowRef, useTemplateRef } from "vue";
import { formatAddress } from "@/events/editor/venue/place";
import { useDeleteVenue, useSavedVenues, type Venue } from "@/events/venues/queries";
import VenueForm from "@/events/venues/VenueForm.vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";

const venues = useSavedVenues();
const { mutate: deleteVenue } = useDeleteVenue();
const selectedVenue = shallowRef<Venue>();
const isEditing = ref(false);
const isDeleting = ref(false);
useFocusFallback(useTemplateRef("section"));

function edit(venue?: Venue): void {
  selectedVenue.value = venue;
  isEditing.value = true;
}

function confirmDeletion(venue: Venue): void {
  selectedVenue.value = venue;
  isDeleting.value = true;
}

function deleteSelected(): void {
  if (selectedVenue.value) deleteVenue(selectedVenue.value.venueId);
  isDeleting.value = false;
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1">
    <h2>{{ t("venues.title") }}</h2>
    <p class="quiet">{{ t("venues.hint") }}</p>
    <QueryResult v-slot="{ data }" :query="venues">
      <ul v-if="data.length">
        <li v-for="venue in data" :key="venue.venueId">
          <p>
            <strong>{{ venue.location.name }}</strong>
            <span class="quiet small">{{ formatAddress(venue.location) }}</span>
          </p>
          <button
            type="button"
            class="button plain"
            :aria-label="`${t('venues.edit')}: ${venue.location.name}`"
            @click="edit(venue)"
          >
            <AppIcon name="edit" />
          </button>
          <button
            type="button"
            class="button plain"
            :aria-label="`${t('venues.delete')}: ${venue.location.name}`"
            @click="confirmDeletion(venue)"
          >
            <AppIcon name="cross" />
          </button>
        </li>
      </ul>
    </QueryResult>
    <p>
      <button type="button" class="button" @click="edit()">
        <AppIcon name="plus" />{{ t("venues.add") }}
      </button>
    </p>
    <ModalDialog v-model="isEditing" :title="t(selectedVenue ? 'venues.edit' : 'venues.add')">
      <VenueForm :venue="selectedVenue" @saved="isEditing = false" />
    </ModalDialog>
    <ModalDialog v-model="isDeleting" :title="t('venues.delete')">
      <p>{{ t("venues.confirmDelete", { name: selectedVenue?.location.name ?? "" }) }}</p>
      <p>
        <button type="button" class="button main" @click="deleteSelected">
          {{ t("venues.delete") }}
        </button>
      </p>
    </ModalDialog>
  </section>
</template>

<style scoped>
ul {
  padding: 0;
}

li {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto auto;
  align-items: center;
  padding-block: var(--gap-small);
  border-block-end: 1px solid var(--line);
}

li p {
  display: grid;
  overflow-wrap: anywhere;
}
</style>
