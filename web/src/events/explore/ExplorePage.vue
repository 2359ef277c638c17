<script setup lang="ts">
/** Finding events and people; everything that is chosen is in the address. */
import { computed, ref, useTemplateRef, watch } from "vue";
import { useRouter } from "vue-router";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import FilterPanel from "@/events/explore/FilterPanel.vue";
import { filterName } from "@/events/explore/filterNames";
import { MapView } from "@/events/map/lazy";
import { spotsOf } from "@/events/map/spots";
import NothingFound from "@/events/explore/NothingFound.vue";
import { useSearch, type Facets } from "@/events/queries";
import { useFilters } from "@/events/search";
import AppIcon from "@/kit/components/AppIcon.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { useGrowing } from "@/kit/growing";
import { t } from "@/kit/language";
import { useMedia } from "@/kit/media";
import { announce } from "@/kit/messages";
import PeopleResults from "@/users/PeopleResults.vue";

const ZOOM = 11;

const router = useRouter();
const { query, filters, chosen, toggled } = useFilters();
const summary = useTemplateRef("summary");
const words = ref(String(query.value.query ?? ""));
const showsPeople = computed(() => query.value.of === "people");
const found = useSearch(
  () => filters.value,
  () => !showsPeople.value,
);
const all = computed(() => found.data.value?.pages.flatMap((page) => page.items) ?? []);
const events = useGrowing(() => all.value);
const first = computed(() => found.data.value?.pages[0]);
// The filters stay while others are asked for, and with them the focus.
const facets = computed<Facets>((before) => first.value?.facets ?? before ?? {});
const total = computed(() => t("explore.count", { count: first.value?.total ?? 0 }));

const hasRoom = useMedia("(width >= 80rem)");
const showsMap = computed(() => hasRoom.value || query.value.view === "map");
const spots = computed(() => spotsOf(all.value));
const picked = ref("");

/** Goes to an event in the list that was picked on the map. */
function pick(id: string): void {
  picked.value = id;
  document.getElementById(`event-${id}`)?.focus();
}

function search(): void {
  void router.push({ query: { ...query.value, query: words.value || undefined } });
}

watch(first, (page) => page && announce(total.value));
// People are found while one types; the address has it, so that the way back leads there.
watch(words, (text) => {
  if (showsPeople.value)
    void router.replace({ query: { ...query.value, query: text || undefined } });
});
watch(
  () => query.value.query,
  (text) => (words.value = String(text ?? "")),
);
</script>

<template>
  <div class="page stack">
    <PageTitle :title="t('nav.explore')" />
    <form role="search" class="search" @submit.prevent="search">
      <input
        v-model="words"
        type="search"
        :aria-label="t('search')"
        :placeholder="t(showsPeople ? 'explore.name' : 'home.placeholder')"
      />
      <button type="submit" class="button main" :aria-label="t('search')">
        <AppIcon name="search" />
      </button>
    </form>
    <nav class="row small" :aria-label="t('explore.what')">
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
        v-if="!hasRoom && !showsPeople"
        :to="{ query: { ...query, view: showsMap ? undefined : 'map' } }"
        class="chip"
        :aria-current="showsMap"
      >
        <AppIcon name="pin" />{{ t("map") }}
      </RouterLink>
    </nav>
    <PeopleResults v-if="showsPeople" :name="words" />
    <div v-else class="results" :class="{ mapped: showsMap }">
      <FilterPanel :facets="facets" :query="query" :toggled="toggled" />
      <div class="stack">
        <p ref="summary" tabindex="-1" class="row small">
          <strong v-if="first">{{ total }}</strong>
          <RouterLink
            v-for="one in chosen"
            :key="one.name + one.value"
            :to="{ query: one.without }"
            class="chip"
            :aria-label="t('filter.remove', { name: filterName(one.name, one.value) })"
            @click="summary?.focus()"
          >
            {{ filterName(one.name, one.value) }}<AppIcon name="cross" />
          </RouterLink>
        </p>
        <p v-if="showsMap && found.hasNextPage.value" class="quiet small">
          {{ t("map.listed", { count: all.length }) }}
        </p>
        <LoadedData :query="found">
          <template #waiting><CardSkeletons /></template>
          <template #default>
            <h2 class="unseen">{{ t("explore.events") }}</h2>
            <EventGrid
              v-if="events.length"
              :events="events"
              :picked="showsMap ? picked : ''"
              @reach="picked = $event"
            />
            <NothingFound
              v-else
              :suggestion="first?.didYouMean ?? undefined"
              :query="query"
              @click="summary?.focus()"
            />
          </template>
        </LoadedData>
        <MoreButton :list="found" />
      </div>
      <MapView
        v-if="showsMap && first"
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

/* Beside a list there is no room on small screens: it passes below the map. */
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
  }
}

@media (width >= 80rem) {
  .page {
    inline-size: min(110rem, 100%);
  }

  .results {
    grid-template-columns: 14rem minmax(0, 3fr) minmax(0, 2fr);
  }

  .results > .map {
    inset-block-start: calc(var(--header) + 1.5rem);
    order: 0;
    block-size: min(100dvh - var(--header) - 3rem, 36rem);
  }

  .mapped :deep(h3 a) {
    scroll-margin-block-start: 0;
  }
}
</style>
