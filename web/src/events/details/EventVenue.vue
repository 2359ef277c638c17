<script setup lang="ts">
/** An event's address, with a directions link and a map if one is available. */
import { computed } from "vue";
import { directionsUrl } from "@/events/map/directions";
import PlaceMap from "@/events/map/PlaceMap.vue";
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { event } = defineProps<{ event: Event }>();

const address = computed(() => {
  const { road, house_number: houseNumber, postcode, city } = event.location ?? {};
  const street = [road, houseNumber].filter(Boolean).join(" ");
  const town = [postcode, city].filter(Boolean).join(" ");
  return [street, town].filter(Boolean).join(", ");
});
</script>

<template>
  <section id="venue" class="stack" :aria-label="t('event.venue')">
    <h2>{{ t("event.venue") }}</h2>
    <div class="row apart">
      <div translate="no">
        <p class="strong">{{ event.location?.name }}</p>
        <p class="quiet">{{ address }}</p>
      </div>
      <a :href="directionsUrl(event.location)" target="_blank" rel="noopener" class="button">
        <AppIcon name="pin" />{{ t("event.directions") }}
      </a>
    </div>
    <PlaceMap :event="event" />
  </section>
</template>

<style scoped>
p {
  overflow-wrap: anywhere;
}
</style>
