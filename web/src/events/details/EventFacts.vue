<script setup lang="ts">
/** The date, venue and organizers of an event. */
import { computed } from "vue";
import { formatVenue, type Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import UserName from "@/users/UserName.vue";

const { event } = defineProps<{ event: Event }>();

const street = computed(() => {
  const { road, house_number: number, postcode } = event.location ?? {};
  return [[road, number].filter(Boolean).join(" "), postcode].filter(Boolean).join(", ");
});
const directionsUrl = computed(() => {
  const { lat, lon } = event.location ?? {};
  const destination = lat && lon ? `${lat},${lon}` : [street.value, formatVenue(event)].join(" ");
  return `https://www.openstreetmap.org/search?query=${encodeURIComponent(destination)}`;
});
</script>

<template>
  <dl class="stack small">
    <div v-if="event.date" class="row">
      <dt>
        <AppIcon name="calendar" /><span class="unseen">{{ t("event.when") }}</span>
      </dt>
      <dd>
        <strong>{{ formatDay(event, "long") }}</strong>
        <span class="line">{{ formatTimeRange(event) }}</span>
      </dd>
    </div>
    <div v-if="event.location" class="row">
      <dt>
        <AppIcon name="pin" /><span class="unseen">{{ t("event.where") }}</span>
      </dt>
      <dd>
        <strong>{{ formatVenue(event) }}</strong>
        <span class="line">{{ street }}</span>
        <a :href="directionsUrl" target="_blank" rel="noopener">{{ t("event.directions") }}</a>
      </dd>
    </div>
    <div class="row">
      <dt>
        <AppIcon name="person" /><span class="unseen">{{ t("event.who") }}</span>
      </dt>
      <dd class="row">
        <UserName v-for="id in [event.creatorId, ...event.collaboratorIds]" :id="id" :key="id" />
      </dd>
    </div>
  </dl>
</template>

<style scoped>
.row {
  flex-wrap: nowrap;
  align-items: start;
}

dd.row {
  flex-wrap: wrap;
}

dt {
  color: var(--accent);
}

.line {
  display: block;
}
</style>
