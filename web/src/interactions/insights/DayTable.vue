<script setup lang="ts">
/** The chart data as an accessible table, newest first. */
import type { Span } from "@/interactions/insights/charts";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";

const { spans, areWeeks } = defineProps<{ spans: Span[]; areWeeks: boolean }>();
</script>

<template>
  <details class="number">
    <summary class="strong">{{ t("interactions.insightsTable") }}</summary>
    <div class="scroll" role="region" tabindex="0" :aria-label="t('interactions.insightsTable')">
      <table class="small">
        <thead>
          <tr>
            <th scope="col">
              {{ t(areWeeks ? "interactions.insightsWeek" : "interactions.insightsDay") }}
            </th>
            <th scope="col">{{ t("interactions.insightsFollowers") }}</th>
            <th scope="col">{{ t("interactions.insightsLikes") }}</th>
            <th scope="col">{{ t("interactions.insightsGuests") }}</th>
            <th scope="col">{{ t("interactions.insightsReviews") }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="span in spans.toReversed()" :key="span.day">
            <th scope="row">{{ formatDay({ nightOf: span.day }) }}</th>
            <td>{{ span.followers }}</td>
            <td>{{ span.likes }}</td>
            <td>{{ span.participants }}</td>
            <td>{{ span.totalReviews }}</td>
          </tr>
        </tbody>
      </table>
    </div>
  </details>
</template>

<style scoped>
summary {
  padding-block: 0.6rem;
  cursor: pointer;
}

th {
  white-space: nowrap;
}

.scroll {
  max-block-size: 26rem;
  overflow: auto;
}
</style>
