<script setup lang="ts">
/** A table of tickets and revenue per source, and per campaign. Hidden without sales. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import CampaignName from "@/workspace/reports/CampaignName.vue";
import { sumOf } from "@/workspace/reports/charts";
import { formatCount, formatShare, NO_VALUE } from "@/workspace/reports/numbers";
import { sourceLabel, toRows, type SourceSales } from "@/workspace/reports/sources";

const MAX_CAMPAIGNS = 5;

// A pod of the previous release sends no sources.
const { sources = [], heading = "h2" } = defineProps<{
  sources?: SourceSales[];
  heading?: "h2" | "h3";
}>();

const total = computed(() => sumOf(sources, ({ sold }) => sold));
const rows = computed(() => {
  const campaigns = toRows(
    sources.flatMap((sales) => sales.campaigns),
    ({ campaignId }) => campaignId,
  )
    .slice(0, MAX_CAMPAIGNS)
    .map((row) => ({ ...row, isCampaign: true }));
  return toRows(sources, ({ source }) => source).flatMap((row) => [
    { ...row, isCampaign: false },
    ...(row.id === "campaign" ? campaigns : []),
  ]);
});
</script>

<template>
  <section v-if="rows.length" class="stack small" :aria-label="t('sources.title')">
    <component :is="heading">{{ t("sources.title") }}</component>
    <table class="number">
      <thead>
        <tr>
          <th scope="col">{{ t("sources.source") }}</th>
          <th scope="col">{{ t("sources.tickets") }}</th>
          <th scope="col">{{ t("reports.revenue") }}</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="row in rows" :key="`${row.isCampaign}${row.id}`">
          <th v-if="row.isCampaign" scope="row" class="campaign"><CampaignName :id="row.id" /></th>
          <th v-else scope="row">
            {{ sourceLabel(row.id) }}
            <span class="bar" :style="{ inlineSize: `${(100 * row.sold) / (total || 1)}%` }" />
          </th>
          <td :class="{ quiet: row.isCampaign }">
            {{ formatCount(row.sold) }}
            <span v-if="!row.isCampaign" class="share quiet small">
              {{ formatShare(row.sold, total) }}
            </span>
          </td>
          <td :class="{ quiet: row.isCampaign }">
            <template v-if="row.id === 'door' && !row.isCampaign">{{ NO_VALUE }}</template>
            <div v-for="{ amount, currency } in row.revenue" v-else :key="currency">
              {{ formatMoney(amount, currency) }}
            </div>
          </td>
        </tr>
      </tbody>
    </table>
    <p class="quiet small">{{ t("sources.hint") }}</p>
  </section>
</template>

<style scoped>
tr > :first-child {
  inline-size: 60%;
  padding-inline-start: 0;
  overflow-wrap: anywhere;
}

tr > :not(:first-child) {
  text-align: end;
  white-space: nowrap;
}

tr > :last-child {
  padding-inline-end: 0;
}

tr > .campaign {
  padding-inline-start: 1rem;
  font-weight: normal;
}

.share {
  display: block;
}

.bar {
  display: block;
  block-size: 0.375rem;
  margin-block-start: 0.25rem;
  border-radius: 0.25rem;
  background: var(--accent);
}
</style>
