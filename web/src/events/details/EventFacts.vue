<script setup lang="ts">
/** The date and venue of an event. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";

const { event } = defineProps<{ event: Event }>();

const hasOtherDates = computed(
  () => event.seriesId && event.organizer && event.shortPath && !event.unlisted,
);
</script>

<template>
  <dl>
    <template v-if="event.date">
      <dt>
        <AppIcon name="calendar" /><span class="unseen">{{ t("event.when") }}</span>
      </dt>
      <dd class="row">
        <strong>{{ formatDay(event, "long") }}</strong>
        <span>{{ formatTimeRange(event) }}</span>
        <RouterLink
          v-if="hasOtherDates"
          :to="{ name: 'seriesDates', params: { id: event.seriesId }, query: $route.query }"
          >{{ t("series.allDates") }}</RouterLink
        >
      </dd>
    </template>
    <template v-if="event.location">
      <dt>
        <AppIcon name="pin" /><span class="unseen">{{ t("event.where") }}</span>
      </dt>
      <dd>
        <RouterLink :to="{ hash: '#venue' }" :aria-current="undefined">{{
          formatVenue(event)
        }}</RouterLink>
      </dd>
    </template>
  </dl>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  gap: var(--gap-small) 0.75rem;
  align-items: center;
}

dt {
  color: var(--accent);
}

dd.row {
  gap: 0 0.75rem;
}

a {
  color: inherit;
}

@media (width >= 48rem) {
  dl {
    font-size: var(--step-1);
  }
}
</style>
