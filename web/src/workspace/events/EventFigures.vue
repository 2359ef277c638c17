<script setup lang="ts">
/** An event's sell-through, revenue, page views and conversion, for a row of a list. */
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatCount, formatShare, NO_VALUE } from "@/workspace/reports/numbers";
import type { EventSales } from "@/workspace/reports/queries";

const { sales, views } = defineProps<{
  sales: EventSales | undefined;
  views: number | undefined;
}>();
</script>

<template>
  <dl class="number small">
    <div class="sell-through">
      <dt>{{ t("reports.ticketsSold") }}</dt>
      <dd v-if="sales?.capacity">
        {{ formatCount(sales.sold) }} / {{ formatCount(sales.capacity) }} ·
        {{ formatShare(sales.sold, sales.capacity) }}
        <span class="track"
          ><span :style="{ inlineSize: `${(sales.sold / sales.capacity) * 100}%` }"
        /></span>
      </dd>
      <dd v-else>{{ NO_VALUE }}</dd>
      <dd v-if="sales?.admitted" class="quiet">
        {{ t("reports.checkedIn", { count: formatCount(sales.admitted) }) }}
      </dd>
    </div>
    <div>
      <dt>{{ t("reports.revenue") }}</dt>
      <dd>{{ sales ? formatMoney(sales.revenue.amount, sales.revenue.currency) : NO_VALUE }}</dd>
    </div>
    <div>
      <dt>{{ t("reports.views") }}</dt>
      <dd>{{ formatCount(views) }}</dd>
    </div>
    <div>
      <dt>{{ t("reports.conversion") }}</dt>
      <dd>{{ formatShare(sales?.orders, views) }}</dd>
    </div>
  </dl>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(3, minmax(0, 1fr));
  gap: var(--gap-small) var(--gap);
}

dt {
  color: var(--quiet);
}

dd:first-of-type {
  font-weight: 650;
}

.sell-through {
  grid-column: 1 / -1;
}

.track {
  display: flex;
  block-size: 0.375rem;
  margin-block: 0.2rem;
  overflow: hidden;
  border-radius: 999px;
  background: var(--line);
}

.track span {
  background: var(--accent);
}

@media (width >= 40rem) {
  dl {
    grid-template-columns: minmax(0, 1.8fr) repeat(3, minmax(0, 1fr));
  }

  .sell-through {
    grid-column: auto;
  }
}
</style>
