<script setup lang="ts">
/** An organization's statistics: followers, likes, attendees and reviews, by day and by event. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { METRICS, toSpans } from "@/interactions/insights/charts";
import DayChart from "@/interactions/insights/DayChart.vue";
import DayTable from "@/interactions/insights/DayTable.vue";
import EventCounts from "@/interactions/insights/EventCounts.vue";
import { RANGES, useDailyCounts } from "@/interactions/insights/insights";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";

const route = useRoute();
const range = computed(() => RANGES.find((days) => `${days}` === route.query.days) ?? 30);
const days = useDailyCounts(() => range.value);
</script>

<template>
  <div class="page stack large">
    <header class="stack">
      <PageTitle :title="t('nav.insights')" />
      <nav class="row small" :aria-label="t('interactions.insightsRange')">
        <RouterLink
          v-for="option in RANGES"
          :key="option"
          :to="{ query: { days: option } }"
          class="chip"
          :aria-current="option === range"
        >
          {{ t("interactions.insightsDays", { days: option }) }}
        </RouterLink>
      </nav>
      <p class="quiet small prose">{{ t("interactions.insightsMeaning") }}</p>
    </header>
    <QueryResult :query="days">
      <template #waiting>
        <div class="charts"><div v-for="metric in METRICS" :key="metric" class="skeleton" /></div>
      </template>
      <template #default="{ data }">
        <div class="charts">
          <DayChart
            v-for="metric in METRICS"
            :key="metric"
            :metric="metric"
            :spans="toSpans(data)"
          />
        </div>
        <DayTable :spans="toSpans(data)" :are-weeks="toSpans(data).length < data.length" />
      </template>
    </QueryResult>
    <EventCounts />
  </div>
</template>

<style scoped>
.charts {
  display: grid;
  gap: var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr));
}

.skeleton {
  block-size: 15rem;
}
</style>
