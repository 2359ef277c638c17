<script setup lang="ts">
/** The sales, page views and audience of all of the organization's events in a chosen period. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import BarChart from "@/workspace/reports/BarChart.vue";
import { lastDays, revenueByCurrency, sumOf, toPoints } from "@/workspace/reports/charts";
import KeyFigures from "@/workspace/reports/KeyFigures.vue";
import { useDailyAudience, useDailySales } from "@/workspace/reports/queries";
import SalesBySource from "@/workspace/reports/SalesBySource.vue";
import SalesCharts from "@/workspace/reports/SalesCharts.vue";

const PERIOD_DAYS = [7, 30, 90, 365];

const route = useRoute();
const days = computed(() => PERIOD_DAYS.find((option) => `${option}` === route.query.days) ?? 30);
// The period is not cached, so that a dashboard left open includes the new day after midnight.
const period = () => lastDays(days.value);
const sales = useDailySales(period);
const audience = useDailyAudience(period);
const views = computed(
  () => audience.data.value && sumOf(audience.data.value.views, (day) => day.views),
);
</script>

<template>
  <section class="stack" :aria-label="t('dashboard.performance')">
    <header class="row apart">
      <h2>{{ t("dashboard.performance") }}</h2>
      <nav class="row small" :aria-label="t('dashboard.period')">
        <RouterLink
          v-for="option in PERIOD_DAYS"
          :key="option"
          :to="{ query: { days: option } }"
          replace
          class="chip"
          :aria-current="option === days"
        >
          {{ t("dashboard.days", { days: option }) }}
        </RouterLink>
      </nav>
    </header>
    <QueryResult :query="sales">
      <template #waiting><div class="skeleton" /></template>
      <template #default="{ data }">
        <KeyFigures
          :sold="sumOf(data.items, (day) => day.sold)"
          :revenue="revenueByCurrency(data.items)"
          :door-revenue="data.doorRevenue"
          :orders="sumOf(data.items, (day) => day.orders)"
          :views="views"
        />
        <SalesCharts :days="data.items" :period="period()" />
        <SalesBySource :sources="data.sources" heading="h3" />
      </template>
    </QueryResult>
    <QueryResult v-slot="{ data }" :query="audience">
      <div class="row">
        <BarChart
          :title="t('reports.views')"
          :points="toPoints(data.views, (day) => day.views)"
          :period="period()"
        />
        <BarChart
          :title="t('reports.followers')"
          :points="toPoints(data.activity, (day) => day.followers)"
          :period="period()"
        />
        <BarChart
          :title="t('reports.likes')"
          :points="toPoints(data.activity, (day) => day.likes)"
          :period="period()"
        />
      </div>
    </QueryResult>
    <p class="quiet small">{{ t("dashboard.note") }}</p>
  </section>
</template>

<style scoped>
.skeleton {
  block-size: 28rem;
}
</style>
