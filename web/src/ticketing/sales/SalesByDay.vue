<script setup lang="ts">
/** A table with bars that shows the tickets sold and the revenue per day. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDay } from "@/kit/time";
import type { Sales } from "@/ticketing/sales/sales";

const { days } = defineProps<{ days: Sales["days"] }>();

const maxSold = computed(() => Math.max(...days.map((day) => day.sold)));
</script>

<template>
  <section class="stack" :aria-label="t('ticketing.byDay')">
    <h2>{{ t("ticketing.byDay") }}</h2>
    <div class="scroll" tabindex="0" role="group" :aria-label="t('ticketing.byDay')">
      <table class="number">
        <thead>
          <tr>
            <th scope="col">{{ t("ticketing.day") }}</th>
            <th scope="col">{{ t("ticketing.count.sold") }}</th>
            <th scope="col">{{ t("ticketing.money") }}</th>
          </tr>
        </thead>
        <tbody>
          <tr v-for="day in days" :key="day.date">
            <th scope="row">{{ formatDay({ nightOf: day.date }) }}</th>
            <td class="wide">
              <span class="bar" :style="{ inlineSize: `${(day.sold / maxSold) * 80}%` }" />
              {{ day.sold }}
            </td>
            <td>{{ formatMoney(day.revenue.amount, day.revenue.currency) }}</td>
          </tr>
        </tbody>
      </table>
    </div>
  </section>
</template>

<style scoped>
.scroll {
  max-block-size: 24rem;
  overflow: auto;
}

th[scope="row"] {
  white-space: nowrap;
}

.wide {
  inline-size: 70%;
}

.bar {
  display: inline-block;
  block-size: 0.9rem;
  margin-inline-end: 0.4rem;
  border-radius: 3px;
  background: var(--accent);
  vertical-align: -0.1rem;
}
</style>
