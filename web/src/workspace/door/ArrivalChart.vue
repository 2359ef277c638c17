<script setup lang="ts">
/** A bar chart of arrivals over time. A table provides the same values to screen readers. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { toIntervals, type Interval } from "@/workspace/door/arrivals";
import { formatVenueTime } from "@/workspace/door/times";
import { axisMax } from "@/workspace/reports/charts";
import { formatCount } from "@/workspace/reports/numbers";

const { arrivals, timeZone } = defineProps<{ arrivals: Interval[]; timeZone: string }>();

const bars = computed(() =>
  toIntervals(arrivals).map((bar) => ({ ...bar, label: formatVenueTime(bar.startsAt, timeZone) })),
);
const maximum = computed(() => axisMax(Math.max(...bars.value.map(({ count }) => count))));
</script>

<template>
  <figure class="panel stack small number">
    <figcaption>
      <h2>{{ t("door.arrivals") }}</h2>
    </figcaption>
    <p v-if="!bars.length" class="quiet">{{ t("door.noArrivals") }}</p>
    <template v-else>
      <div class="quiet" aria-hidden="true">
        <p class="maximum">{{ formatCount(maximum) }}</p>
        <div class="plot">
          <span v-for="bar in bars" :key="bar.startsAt" :title="`${bar.label}: ${bar.count}`">
            <span v-if="bar.count" :style="{ blockSize: `${(bar.count / maximum) * 100}%` }" />
          </span>
        </div>
        <p class="row apart">
          <span>{{ bars[0]?.label }}</span>
          <span v-if="bars.length > 1">{{ bars.at(-1)?.label }}</span>
        </p>
      </div>
      <details>
        <summary>{{ t("chart.table") }}</summary>
        <table>
          <tbody>
            <tr v-for="bar in bars" :key="bar.startsAt">
              <th scope="row">{{ bar.label }}</th>
              <td>{{ formatCount(bar.count) }}</td>
            </tr>
          </tbody>
        </table>
      </details>
    </template>
  </figure>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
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

.plot > span {
  display: flex;
  flex: 1;
  align-items: end;
  justify-content: center;
}

.plot span span {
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
</style>
