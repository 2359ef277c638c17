<script setup lang="ts">
/** The headline figures of a report. Revenue has one line for each currency. */
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatCount, formatShare, NO_VALUE } from "@/workspace/reports/numbers";

const {
  sold,
  revenue,
  doorRevenue = [],
  orders,
  views,
  capacity = 0,
} = defineProps<{
  sold: number;
  revenue: { amount: number; currency: string }[];
  /** The takings of the box office, which `revenue` excludes. An older pod sends none. */
  doorRevenue?: { amount: number; currency: string }[];
  orders: number | undefined;
  views: number | undefined;
  capacity?: number;
}>();
</script>

<template>
  <dl class="number">
    <div class="panel">
      <dt>{{ t("reports.ticketsSold") }}</dt>
      <dd class="value">{{ formatCount(sold) }}</dd>
      <dd v-if="capacity" class="quiet">
        {{ t("reports.ofCapacity", { share: formatShare(sold, capacity) }) }}
      </dd>
      <dd v-else-if="orders !== undefined" class="quiet">
        {{ t("reports.orders", { count: orders }) }}
      </dd>
    </div>
    <div class="panel">
      <dt>{{ t("reports.revenue") }}</dt>
      <dd v-for="{ amount, currency } in revenue" :key="currency" class="value">
        {{ formatMoney(amount, currency) }}
      </dd>
      <dd v-if="!revenue.length" class="value">{{ NO_VALUE }}</dd>
      <dd class="quiet">{{ t("reports.revenueHint") }}</dd>
      <dd v-for="{ amount, currency } in doorRevenue" :key="`door ${currency}`" class="strong">
        {{ t("reports.doorRevenue", { amount: formatMoney(amount, currency) }) }}
      </dd>
    </div>
    <div class="panel">
      <dt>{{ t("reports.views") }}</dt>
      <dd class="value">{{ formatCount(views) }}</dd>
      <dd class="quiet">{{ t("reports.viewsHint") }}</dd>
    </div>
    <div class="panel">
      <dt>{{ t("reports.conversion") }}</dt>
      <dd class="value">{{ formatShare(orders, views) }}</dd>
      <dd class="quiet">{{ t("reports.conversionHint") }}</dd>
    </div>
  </dl>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap);
  font-size: var(--step--1);
}

.value {
  font: 700 var(--step-2) / 1.3 var(--display);
}

@media (width >= 48rem) {
  dl {
    grid-template-columns: repeat(4, minmax(0, 1fr));
  }
}
</style>
