<script setup lang="ts">
/** A row of events with a link to the full list. Hidden if there are no events. */
import { useTemplateRef } from "vue";
import { exploreRoute } from "@/events/city";
import EventCard from "@/events/EventCard.vue";
import { reasonLabel } from "@/events/home/reasons";
import type { ShelfEvent } from "@/events/home/shelves";
import { useIncrementalList } from "@/kit/incrementalList";
import { t } from "@/kit/language";
import { pagePosition } from "@/kit/pagePosition";
import { useHasBeenVisible } from "@/kit/viewport";

const {
  title,
  events = undefined,
  all = undefined,
  first = false,
} = defineProps<{
  title: string;
  /** The events, or `undefined` while they load. */
  events?: ShelfEvent[];
  /** The Explore filters of the full list. */
  all?: Record<string, string>;
  /** Whether the row is at the top of the page. Other rows render when they scroll into view. */
  first?: boolean;
}>();

// The image sizes must match the column widths in this component's styles.
const SIZES = "(width < 26rem) 62vw, 16rem";
const isReturn = pagePosition.isReturn();
const hasBeenVisible = useHasBeenVisible(useTemplateRef("shelf"));
const cards = useIncrementalList(() =>
  first || isReturn || hasBeenVisible.value ? (events ?? []) : [],
);
</script>

<template>
  <section v-if="events?.length !== 0" ref="shelf" class="stack" :aria-label="title">
    <header class="row apart">
      <h2>{{ title }}</h2>
      <RouterLink v-if="all" :to="exploreRoute(all)">
        {{ t("home.seeAll") }}<span class="unseen"> – {{ title }}</span>
      </RouterLink>
    </header>
    <ul class="shelf" :class="{ loading: !cards.length }" :aria-busy="!events">
      <li v-for="(event, index) in cards" :key="event.eventId">
        <EventCard :event="event" :first="first && index === 0" :sizes="SIZES" source="feed">
          <p v-if="event.reasons?.[0]" class="quiet excerpt">{{ reasonLabel(event.reasons[0]) }}</p>
        </EventCard>
      </li>
      <template v-if="!cards.length">
        <li v-for="number in 5" :key="number" class="skeleton" aria-hidden="true" />
      </template>
    </ul>
  </section>
</template>

<style scoped>
.shelf {
  display: grid;
  grid-auto-flow: column;
  grid-auto-columns: min(62vw, 16rem);
  gap: var(--gap);
  padding: 4px;
  margin-inline: -4px;
  overflow-x: auto;
  scroll-padding-inline: 4px;
  scroll-snap-type: x proximity;
}

.loading {
  overflow-x: hidden;
}

li {
  scroll-snap-align: start;
}

.skeleton {
  block-size: 27rem;
}

/* Wrap on desktops, where scrolling sideways is awkward. */
@media (width >= 72rem) {
  .shelf {
    grid-auto-flow: row;
    grid-template-columns: repeat(5, minmax(0, 1fr));
  }
}
</style>
