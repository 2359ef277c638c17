<script setup lang="ts">
/** A scrollable row of events with a link to the full list. Hidden if there are no events. */
import { computed, useTemplateRef } from "vue";
import EventCard from "@/events/EventCard.vue";
import { useSearch, type Filters } from "@/events/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useIncrementalList } from "@/kit/incrementalList";
import { t } from "@/kit/language";
import { useHasBeenVisible } from "@/kit/viewport";

const {
  title,
  filters,
  all = undefined,
  first = false,
} = defineProps<{
  title: string;
  filters: Filters;
  all?: Record<string, string>;
  first?: boolean;
}>();

// The image sizes must match the column widths in this component's styles.
const SIZES = "(width < 26rem) 62vw, 16rem";
const hasBeenVisible = useHasBeenVisible(useTemplateRef("shelf"));
const results = useSearch(
  () => ({ ...filters, limit: 12 }),
  () => first || hasBeenVisible.value,
);
const { data, status, asyncStatus } = results;
const list = computed(() => Object.values(filters).join());
const events = useIncrementalList(() => data.value?.pages[0]?.items ?? []);
</script>

<template>
  <section
    v-if="status !== 'success' || events.length"
    ref="shelf"
    class="stack"
    :aria-label="title"
  >
    <header class="row apart">
      <h2>{{ title }}</h2>
      <RouterLink v-if="all" :to="{ name: 'explore', query: all }">
        {{ t("all") }}<span class="unseen"> – {{ title }}</span>
      </RouterLink>
    </header>
    <QueryResult v-if="status === 'error' && !events.length" :query="results" />
    <ul v-else class="shelf" :aria-busy="asyncStatus === 'loading'">
      <li v-for="(event, index) in events" :key="event.eventId">
        <EventCard :event="event" :first="first && index === 0" :list="list" :sizes="SIZES" />
      </li>
      <template v-if="status === 'pending'">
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
  padding: 4px 4px 1rem;
  margin-inline: -4px;
  overflow-x: auto;
  scroll-padding-inline: 4px;
  scroll-snap-type: x proximity;
}

li {
  scroll-snap-align: start;
}

.skeleton {
  block-size: 26rem;
}
</style>
