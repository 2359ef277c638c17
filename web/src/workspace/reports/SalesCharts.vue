<script setup lang="ts">
/** Charts of the tickets sold and of the revenue in each currency. */
import { t } from "@/kit/language";
import type { Sales } from "@/ticketing/sales/sales";
import BarChart from "@/workspace/reports/BarChart.vue";
import { revenueByCurrency, toPoints, type Period } from "@/workspace/reports/charts";

const { days, period } = defineProps<{ days: Sales["days"]; period: Period }>();
</script>

<template>
  <div class="row">
    <BarChart
      :title="t('reports.ticketsSold')"
      :points="toPoints(days, (day) => day.sold)"
      :period="period"
    />
    <BarChart
      v-for="{ currency, points } in revenueByCurrency(days)"
      :key="currency"
      :title="t('reports.revenueIn', { currency })"
      :points="points"
      :period="period"
      :currency="currency"
    />
  </div>
</template>
