<script setup lang="ts">
/** The search filters, with the number of matching events for each value. */
import { computed } from "vue";
import { useRouter } from "vue-router";
import { filterLabel, isDate, priceRangeLabel } from "@/events/explore/filterLabels";
import type { FacetOptions, FilterOptions } from "@/events/explore/filterOptions";
import { useGenres } from "@/events/queries";
import { useFilters } from "@/events/search";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { options } = defineProps<{ options: FilterOptions }>();

const TIME_FILTERS = ["now", "tonight", "weekend"] as const;

const router = useRouter();
const { query, activeFilters, toggleFilter } = useFilters();
const { genres } = useGenres();

const groups = computed(() => {
  const tags = genres.value ? withSelected("tags") : [];
  const isGenre = ({ value }: { value: string }) => genres.value?.includes(value);
  const all = [
    { title: t("filter.cities"), name: "cities", values: withSelected("cities") },
    { title: t("filter.genres"), name: "tags", values: tags.filter(isGenre) },
    { title: t("filter.tags"), name: "tags", values: tags.filter((tag) => !isGenre(tag)) },
  ] as const;
  return all.filter(({ values }) => values.length);
});
const priceBands = computed(
  () =>
    options.price?.values.filter(({ count, value }) => count !== 0 || isActive("price", value)) ??
    [],
);
const date = computed({
  get: () => (isDate(String(query.value.when)) ? String(query.value.when) : ""),
  set(when) {
    // Ignore years such as 0020, which the input reports while the user is still typing.
    if (when && !isDate(when)) return;
    void router.replace({ query: { ...query.value, when: when || undefined } });
  },
});

/** Returns a facet's values, including selected ones without results so they can be deselected. */
function withSelected(name: keyof FilterOptions): FacetOptions["values"] {
  const { values = [], hasCounts = false } = options[name] ?? {};
  const missing = activeFilters.value.filter(
    (filter) => filter.name === name && !values.some(({ value }) => value === filter.value),
  );
  return [...values, ...missing.map(({ value }) => (hasCounts ? { value, count: 0 } : { value }))];
}

function isActive(name: string, value: string): boolean {
  return activeFilters.value.some((filter) => filter.name === name && filter.value === value);
}

/** Returns a route that sets a filter, or clears the filter if it already has that value. */
function toggleLink(name: string, value: string) {
  return { query: { ...query.value, [name]: isActive(name, value) ? undefined : value } };
}
</script>

<template>
  <div class="stack filters">
    <section class="stack small">
      <h2>{{ t("filter.when") }}</h2>
      <p class="row small">
        <RouterLink
          v-for="when in TIME_FILTERS"
          :key="when"
          :to="toggleLink('when', when)"
          class="chip"
          :aria-current="isActive('when', when)"
        >
          {{ t(`when.${when}`) }}
        </RouterLink>
      </p>
      <FormField v-slot="{ bind }" :label="t('filter.date')">
        <input v-bind="bind" v-model="date" type="date" max="2999-12-31" />
      </FormField>
    </section>
    <section v-for="{ title, name, values } in groups" :key="title" class="stack small">
      <h2>{{ title }}</h2>
      <p class="row small">
        <RouterLink
          v-for="facet in values"
          :key="facet.value"
          :to="{ query: toggleFilter(name, facet.value) }"
          class="chip"
          :aria-current="isActive(name, facet.value)"
        >
          {{ filterLabel(name, facet.value) }}
          <span v-if="facet.count !== undefined" class="number">{{ facet.count }}</span>
        </RouterLink>
      </p>
    </section>
    <section v-if="priceBands.length" class="stack small">
      <h2>{{ t("filter.price") }}</h2>
      <p class="row small">
        <RouterLink
          v-for="facet in priceBands"
          :key="facet.value"
          :to="toggleLink('price', facet.value)"
          class="chip"
          :aria-current="isActive('price', facet.value)"
        >
          {{ priceRangeLabel(facet.value) }}
          <span v-if="facet.count !== undefined" class="number">{{ facet.count }}</span>
        </RouterLink>
      </p>
    </section>
  </div>
</template>

<style scoped>
.filters.stack {
  gap: 1.5rem;
}

h2 {
  font-size: var(--step-0);
}

.number {
  opacity: 0.75;
}
</style>
