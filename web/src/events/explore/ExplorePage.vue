<script setup lang="ts">
/** The search page for events and users. All filters are stored in the URL. */
import { computed, ref, useTemplateRef, watch } from "vue";
import { useRouter } from "vue-router";
import ArtistMatches from "@/events/artists/ArtistMatches.vue";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import { filterLabel } from "@/events/explore/filterLabels";
import {
  countLabel,
  exactCount,
  filterOptions,
  type FilterOptions,
} from "@/events/explore/filterOptions";
import FilterPanel from "@/events/explore/FilterPanel.vue";
import FilterSheet from "@/events/explore/FilterSheet.vue";
import NoResults from "@/events/explore/NoResults.vue";
import { MapView } from "@/events/map/lazy";
import { mapAvailable } from "@/events/map/source";
import { spotsOf } from "@/events/map/spots";
import { useGenres, useSearch } from "@/events/queries";
import { useFilters } from "@/events/search";
import AppIcon from "@/kit/components/AppIcon.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useIncrementalList } from "@/kit/incrementalList";
import { t } from "@/kit/language";
import { useMediaQuery } from "@/kit/media";
import { announce } from "@/kit/toasts";
import UserSearchResults from "@/users/UserSearchResults.vue";

const ZOOM = 11;

const router = useRouter();
const { query, filters, activeFilters } = useFilters();
const summary = useTemplateRef("summary");
const searchText = ref(String(query.value.query ?? ""));
const showsPeople = computed(() => query.value.of === "people");
const results = useSearch(
  () => filters.value,
  () => !showsPeople.value,
);
const loadedEvents = computed(() => results.data.value?.pages.flatMap((page) => page.items) ?? []);
const events = useIncrementalList(() => loadedEvents.value);
const firstPage = computed(() => results.data.value?.pages[0]);
const { genres } = useGenres();
// Keep the previous options while results load, so that the focused filter is not removed.
const options = computed<FilterOptions>((previous = {}) =>
  firstPage.value ? filterOptions(firstPage.value, previous, genres.value ?? []) : previous,
);
const count = computed<number | undefined>((previous) =>
  firstPage.value ? exactCount(firstPage.value) : previous,
);

const hasSidebar = useMediaQuery("(width >= 60rem)");
const showsMap = computed(() => mapAvailable.value && query.value.view === "map");
const spots = computed(() => spotsOf(loadedEvents.value));
const picked = ref("");

/** Focuses the list entry of an event that was selected on the map. */
function pick(id: string): void {
  picked.value = id;
  document.getElementById(`event-${id}`)?.focus();
}

function search(): void {
  void router.push({ query: { ...query.value, query: searchText.value || undefined } });
}

watch(firstPage, (page) => page && announce(countLabel(page)));
// User search runs while typing. Store the text in the URL so that going back restores it.
watch(searchText, (text) => {
  if (showsPeople.value)
    void router.replace({ query: { ...query.value, query: text || undefined } });
});
watch(
  () => query.value.query,
  (text) => (searchText.value = String(text ?? "")),
);
</script>

<template>
  <div class="page stack">
    <PageTitle :title="t('nav.explore')" />
    <form role="search" class="search" @submit.prevent="search">
      <input
        v-model="searchText"
        type="search"
        :aria-label="t('search')"
        :placeholder="t(showsPeople ? 'explore.namePlaceholder' : 'home.placeholder')"
      />
      <button type="submit" class="button main" :aria-label="t('search')">
        <AppIcon name="search" />
      </button>
    </form>
    <div class="row apart">
      <nav class="row small" :aria-label="t('explore.resultType')">
        <RouterLink
          :to="{ query: { ...query, of: undefined } }"
          class="chip"
          :aria-current="!showsPeople"
        >
          {{ t("explore.events") }}
        </RouterLink>
        <RouterLink
          :to="{ query: { ...query, of: 'people' } }"
          class="chip"
          :aria-current="showsPeople"
        >
          {{ t("explore.people") }}
        </RouterLink>
        <RouterLink
          v-if="mapAvailable && !showsPeople"
          :to="{ query: { ...query, view: showsMap ? undefined : 'map' } }"
          class="chip"
          :aria-current="showsMap"
        >
          <AppIcon name="pin" />{{ t("map") }}
        </RouterLink>
      </nav>
      <FilterSheet v-if="!hasSidebar && !showsPeople" :options="options" :total="count" />
    </div>
    <ArtistMatches v-if="query.query" :text="String(query.query)" :limit="showsPeople ? 20 : 3" />
    <UserSearchResults v-if="showsPeople" :name="searchText" />
    <div v-else class="results" :class="{ mapped: showsMap }">
      <FilterPanel v-if="hasSidebar" :options="options" />
      <div class="stack">
        <p ref="summary" tabindex="-1" class="row small">
          <strong v-if="firstPage">{{ countLabel(firstPage) }}</strong>
          <RouterLink
            v-for="filter in activeFilters"
            :key="filter.name + filter.value"
            :to="{ query: filter.without }"
            class="chip"
            :aria-label="t('filter.remove', { name: filterLabel(filter.name, filter.value) })"
            @click="summary?.focus()"
          >
            {{ filterLabel(filter.name, filter.value) }}<AppIcon name="cross" />
          </RouterLink>
        </p>
        <p v-if="showsMap && results.hasNextPage.value" class="quiet small">
          {{ t("map.listed", { count: loadedEvents.length }) }}
        </p>
        <QueryResult :query="results">
          <template #waiting><CardSkeletons /></template>
          <template #default>
            <h2 class="unseen">{{ t("explore.events") }}</h2>
            <EventGrid
              v-if="events.length"
              :events="events"
              source="search"
              :picked="showsMap ? picked : ''"
              @highlight="picked = $event"
            />
            <NoResults
              v-else
              :suggestion="firstPage?.didYouMean ?? undefined"
              :query="query"
              @click="summary?.focus()"
            />
          </template>
        </QueryResult>
        <LoadMoreButton :list="results" />
      </div>
      <MapView
        v-if="showsMap && firstPage"
        :spots="spots"
        :picked="picked"
        :zoom="ZOOM"
        class="map"
        @pick="pick"
        @search="router.push({ query: { ...query, near: $event } })"
      />
    </div>
  </div>
</template>

<style scoped>
.search {
  display: flex;
  gap: var(--gap-small);
}

.chip svg {
  inline-size: 1rem;
  block-size: 1rem;
}

/* Small screens have no space for two columns, so the list goes below the map. */
.mapped {
  display: grid;
  gap: var(--gap);
}

.results > .map {
  position: sticky;
  inset-block-start: calc(var(--header) + 0.5rem);
  z-index: 2;
  order: -1;
  block-size: 38dvh;
}

.mapped :deep(h3 a) {
  scroll-margin-block-start: 42dvh;
}

@media (height < 32rem) {
  .results > .map {
    position: relative;
    inset: auto;
    block-size: 70dvh;
  }
}

@media (width >= 60rem) {
  .results {
    display: grid;
    grid-template-columns: 16rem minmax(0, 1fr);
    gap: var(--gap-large);
    margin-block-start: var(--gap);
  }

  .results > .map {
    grid-column: 1 / -1;
  }
}

@media (width >= 80rem) {
  .page:has(.mapped) {
    inline-size: min(110rem, 100%);
  }

  .mapped {
    grid-template-columns: 14rem minmax(0, 3fr) minmax(0, 2fr);
  }

  .results > .map {
    inset-block-start: calc(var(--header) + 1.5rem);
    order: 0;
    grid-column: auto;
    block-size: min(100dvh - var(--header) - 3rem, 36rem);
  }

  .mapped :deep(h3 a) {
    scroll-margin-block-start: 0;
  }
}
</style>
