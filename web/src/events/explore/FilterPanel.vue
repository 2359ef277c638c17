<script lang="ts">
import { ref } from "vue";

// The panel starts collapsed on phones. The state is module-level so that it survives navigation.
const isOpen = ref(matchMedia("(width >= 60rem)").matches);
</script>

<script setup lang="ts">
/** The search filters, with the number of matching events for each value. */
import type { LocationQuery } from "vue-router";
import { filterLabel, priceRangeLabel } from "@/events/explore/filterLabels";
import type { Facets } from "@/events/queries";
import { t } from "@/kit/language";

const { facets, query, toggleFilter } = defineProps<{
  facets: Facets;
  query: LocationQuery;
  toggleFilter: (name: "tags" | "cities", value: string) => LocationQuery;
}>();

const TIME_FILTERS = ["now", "tonight", "weekend"] as const;
const MAX_SHOWN = 12;

function isActive(name: string, value: string): boolean {
  return String(query[name] ?? "")
    .split(";")
    .includes(value);
}

/** Returns a route that sets a filter, or clears the filter if it already has that value. */
function toggleLink(name: string, value: string) {
  return { query: { ...query, [name]: query[name] === value ? undefined : value } };
}
</script>

<template>
  <details class="stack" :open="isOpen" @toggle="isOpen = $event.newState === 'open'">
    <summary class="strong">{{ t("filters") }}</summary>
    <template v-if="isOpen">
      <section class="stack small">
        <h2>{{ t("filter.when") }}</h2>
        <p class="row small">
          <RouterLink
            v-for="when in TIME_FILTERS"
            :key="when"
            :to="toggleLink('when', when)"
            class="chip"
            :aria-current="query.when === when"
          >
            {{ t(`when.${when}`) }}
          </RouterLink>
        </p>
      </section>
      <section v-for="name in ['cities', 'tags'] as const" :key="name" class="stack small">
        <h2>{{ t(`filter.${name}`) }}</h2>
        <p class="row small">
          <RouterLink
            v-for="facet in (facets[name] ?? []).slice(0, MAX_SHOWN)"
            :key="facet.value"
            :to="{ query: toggleFilter(name, facet.value) }"
            class="chip"
            :aria-current="isActive(name, facet.value)"
          >
            {{ filterLabel(name, facet.value) }} <span class="number">{{ facet.count }}</span>
          </RouterLink>
        </p>
      </section>
      <section v-if="facets.price" class="stack small">
        <h2>{{ t("filter.price") }}</h2>
        <p class="row small">
          <RouterLink
            v-for="facet in facets.price.filter((band) => band.count)"
            :key="facet.value"
            :to="toggleLink('price', facet.value)"
            class="chip"
            :aria-current="query.price === facet.value"
          >
            {{ priceRangeLabel(facet.value) }} <span class="number">{{ facet.count }}</span>
          </RouterLink>
        </p>
      </section>
    </template>
  </details>
</template>

<style scoped>
summary {
  padding-block: 0.5rem;
  cursor: pointer;
}

section {
  margin-block-end: var(--gap);
}

h2 {
  font-size: var(--step-0);
}

.number {
  opacity: 0.75;
}
</style>
