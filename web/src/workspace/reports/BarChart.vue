<script setup lang="ts">
/** A bar chart by day or week. A table provides the same values to keyboards and screen readers. */
import { computed, ref } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDay } from "@/kit/time";
import {
  axisMax,
  isWeekly,
  sumOf,
  toBars,
  type Period,
  type Point,
} from "@/workspace/reports/charts";
import { formatCount } from "@/workspace/reports/numbers";

const {
  title,
  points,
  period,
  currency = "",
} = defineProps<{
  title: string;
  points: Point[];
  period: Period;
  /** Set if the values are amounts of money. */
  currency?: string;
}>();

const selected = ref<Point>();
const isTableOpen = ref(false);
const bars = computed(() => toBars(points, period));
const total = computed(() => sumOf(bars.value, ({ value }) => value));
const maximum = computed(() => axisMax(Math.max(...bars.value.map(({ value }) => value))));

const format = (value: number) => (currency ? formatMoney(value, currency) : formatCount(value));

function label({ date }: Point): string {
  const day = formatDay({ nightOf: date });
  return isWeekly(period) ? t("chart.weekOf", { day }) : day;
}
</script>

<template>
  <figure class="panel stack small number">
    <figcaption>
      <h3>{{ title }}</h3>
      <span class="quiet">{{ selected ? label(selected) : t("chart.total") }} · </span>
      <strong>{{ format(selected?.value ?? total) }}</strong>
    </figcaption>
    <div class="quiet" aria-hidden="true">
      <p class="maximum">{{ format(maximum) }}</p>
      <div class="plot" @mouseleave="selected = undefined">
        <span v-for="bar in bars" :key="bar.date" class="bar" @mouseenter="selected = bar">
          <span v-if="bar.value" :style="{ blockSize: `${(bar.value / maximum) * 100}%` }" />
        </span>
      </div>
      <p class="row apart">
        <span>{{ formatDay({ nightOf: period.from }) }}</span>
        <span>{{ formatDay({ nightOf: period.to }) }}</span>
      </p>
    </div>
    <details @toggle="isTableOpen = $event.newState === 'open'">
      <summary>
        {{ t("chart.table") }}<span class="unseen"> – {{ title }}</span>
      </summary>
      <div v-if="isTableOpen" class="scroll" role="group" tabindex="0" :aria-label="title">
        <table>
          <thead>
            <tr>
              <th scope="col">{{ t("chart.date") }}</th>
              <th scope="col">{{ title }}</th>
            </tr>
          </thead>
          <tbody>
            <tr v-for="bar in bars.toReversed()" :key="bar.date">
              <th scope="row">{{ label(bar) }}</th>
              <td>{{ format(bar.value) }}</td>
            </tr>
          </tbody>
        </table>
      </div>
    </details>
  </figure>
</template>

<style scoped>
figure {
  flex: 1 1 19rem;
  align-self: start;
}

.maximum {
  text-align: end;
}

.plot {
  display: flex;
  block-size: 8rem;
  margin-block-end: 0.25rem;
  border-block-start: 1px dashed var(--line);
  border-block-end: 1px solid var(--edge);
}

.bar {
  display: flex;
  flex: 1;
  align-items: end;
  justify-content: center;
}

.bar:hover {
  background: var(--line);
}

.bar span {
  inline-size: min(75%, 2.5rem);
  min-block-size: 2px;
  border-radius: 3px 3px 0 0;
  background: var(--accent);
  forced-color-adjust: none;
}

summary {
  padding-block: 0.25rem;
  cursor: pointer;
}

.scroll {
  max-block-size: 18rem;
  overflow: auto;
}
</style>
