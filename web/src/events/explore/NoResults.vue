<script setup lang="ts">
/** The empty state of a search, with a suggested alternative search. */
import { computed } from "vue";
import type { LocationQuery } from "vue-router";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import { t } from "@/kit/language";

const { query, suggestion = undefined } = defineProps<{
  query: LocationQuery;
  /** The suggested query parameters. An empty value removes the parameter. */
  suggestion?: Record<string, string>;
}>();

const suggestedQuery = computed(() => {
  const entries = Object.entries(suggestion ?? {}).map(([name, value]) => [
    name,
    value || undefined,
  ]);
  return { ...query, ...Object.fromEntries(entries) };
});
</script>

<template>
  <EmptyNotice :text="t('explore.noEvents')">
    <RouterLink v-if="suggestion?.query" :to="{ query: suggestedQuery }" class="button main">
      {{ t("explore.didYouMean", { words: suggestion.query }) }}
    </RouterLink>
    <RouterLink
      v-else-if="suggestion?.cities === ''"
      :to="{ query: suggestedQuery }"
      class="button main"
    >
      {{ t("explore.allCities") }}
    </RouterLink>
    <RouterLink v-else :to="{ query: {} }" class="button main">{{
      t("explore.clearFilters")
    }}</RouterLink>
  </EmptyNotice>
</template>
