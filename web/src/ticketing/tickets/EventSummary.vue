<script setup lang="ts">
/** An event's whole flyer beside its date and venue. The slot holds the heading. */
import type { Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import { t } from "@/kit/language";
import { imageSrcset, imageUrl } from "@/kit/pictures";
import { formatDay, formatTimeRange } from "@/kit/time";

/** With `large`, wide screens show a large flyer above the text. */
const { event, large = false } = defineProps<{ event: Event; large?: boolean }>();
</script>

<template>
  <div class="event-summary" :class="{ large, bare: !event.poster }">
    <img
      v-if="event.poster"
      :src="imageUrl(event.poster, 320)"
      :srcset="imageSrcset(event.poster)"
      :sizes="large ? '(width < 56rem) 6rem, 20rem' : '6rem'"
      alt=""
    />
    <div class="details">
      <slot />
      <p class="date">{{ formatDay(event) }} · {{ formatTimeRange(event) }}</p>
      <p class="quiet small">{{ formatVenue(event) }}</p>
      <p v-if="event.isHidden" class="quiet small">{{ t("ticketing.eventUnavailable") }}</p>
      <p v-if="event.isHidden && event.status === 'PUBLISHED'" class="notice small">
        {{ t("ticketing.ticketsStayValid") }}
      </p>
    </div>
  </div>
</template>

<style scoped>
.event-summary {
  display: grid;
  grid-template-columns: 6rem minmax(0, 1fr);
  gap: var(--gap);
  align-items: center;
  /* Reserve the flyer's height, so that the page does not shift when it loads. */
  min-block-size: 7.5rem;
}

.bare {
  display: block;
  min-block-size: 0;
}

img {
  max-block-size: 7.5rem;
  margin-inline: auto;
  border-radius: var(--radius);
}

.details {
  grid-column-end: -1;
  display: grid;
  gap: 0.25rem;
}

.details :deep(:is(h1, h2, h3)) {
  font-size: var(--step-2);
}

.details :deep(a) {
  color: inherit;
  text-decoration: none;
}

.date {
  color: var(--accent);
  font-weight: 650;
}

@media (width >= 56rem) {
  .large {
    grid-template-columns: minmax(0, 1fr);
  }

  .large img {
    max-block-size: 36rem;
    box-shadow: var(--shadow);
  }
}
</style>
