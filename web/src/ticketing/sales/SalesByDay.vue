<script setup lang="ts">
/** Charts of an event's sales from the first to the latest day with sales. */
import { computed } from "vue";
import { t } from "@/kit/language";
import type { Sales } from "@/ticketing/sales/sales";
import { lastDays } from "@/workspace/reports/charts";
import SalesCharts from "@/workspace/reports/SalesCharts.vue";

const MIN_DAYS = 14;

const { days } = defineProps<{ days: Sales["days"] }>();

const period = computed(() => {
  const first = days[0]?.date;
  const last = days.at(-1)?.date;
  if (!first || !last) return undefined;
  const { from, to } = lastDays(MIN_DAYS, Date.parse(last));
  return { from: first < from ? first : from, to };
});
</script>

<template>
  <section v-if="period" class="stack" :aria-label="t('ticketing.byDay')">
    <h2>{{ t("ticketing.byDay") }}</h2>
    <SalesCharts :days="days" :period="period" />
  </section>
</template>
