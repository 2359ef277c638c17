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
  <EmptyNotice :text="t('explore.nothing')">
    <RouterLink v-if="suggestion" :to="{ query: suggestedQuery }" class="button main">
      {{ suggestion.query ? t("explore.meant", { words: suggestion.query }) : t("explore.relax") }}
    </RouterLink>
    <RouterLink v-else :to="{ query: {} }" class="button">{{ t("explore.clear") }}</RouterLink>
  </EmptyNotice>
</template>
