<script setup lang="ts">
/** A standing promoter's sales for each event, latest first. */
import type { components } from "@/api/types/ticketing";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDay } from "@/kit/time";
import { formatCount } from "@/workspace/reports/numbers";

const { nights, showsCommission } = defineProps<{
  nights: components["schemas"]["PromoterNightView"][];
  showsCommission: boolean;
}>();
</script>

<template>
  <div class="scroll" tabindex="0" role="group" :aria-label="t('standing.byEvent')">
    <table class="number">
      <thead>
        <tr>
          <th scope="col">{{ t("eventFilter.label") }}</th>
          <th scope="col">{{ t("nav.tickets") }}</th>
          <th scope="col">{{ t("reports.revenue") }}</th>
          <th v-if="showsCommission" scope="col">{{ t("commission.title") }}</th>
        </tr>
      </thead>
      <tbody>
        <tr v-for="({ totals, ...night }, index) in nights" :key="index">
          <th scope="row">
            {{ formatDay(night) }}
            <p class="quiet small">
              <bdi>{{ night.title ?? t("event.untitled") }}</bdi>
            </p>
          </th>
          <td>{{ formatCount(totals.sold) }}</td>
          <td>{{ formatMoney(totals.revenue.amount, totals.revenue.currency) }}</td>
          <td v-if="showsCommission">
            {{ formatMoney(totals.earned.amount, totals.earned.currency) }}
          </td>
        </tr>
      </tbody>
    </table>
  </div>
</template>

<style scoped>
.scroll {
  overflow-x: auto;
}

table {
  font-size: var(--step--1);
}

p {
  font-weight: 400;
  overflow-wrap: anywhere;
}

th,
td {
  padding-inline: 0.25rem;
}

td,
thead th:not(:first-child) {
  text-align: end;
}
</style>
