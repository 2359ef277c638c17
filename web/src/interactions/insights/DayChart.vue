<script setup lang="ts">
/** A bar chart of one metric by day or week, with its total. DayTable shows the exact values. */
import { computed } from "vue";
import { axisMax, type Metric, type Span } from "@/interactions/insights/charts";
import { t, type Key } from "@/kit/language";
import { formatDay } from "@/kit/time";

const { metric, spans } = defineProps<{ metric: Metric; spans: Span[] }>();

const LABELS: Record<Metric, Key> = {
  followers: "interactions.insightsFollowers",
  likes: "interactions.insightsLikes",
  participants: "interactions.insightsGuests",
  totalReviews: "interactions.insightsReviews",
};
const counts = computed(() => spans.map((span) => span[metric]));
const sum = computed(() => counts.value.reduce((total, count) => total + count, 0));
const yMax = computed(() => axisMax(Math.max(...counts.value)));
</script>

<template>
  <figure class="panel stack small number">
    <figcaption class="row apart">
      <h2>{{ t(LABELS[metric]) }}</h2>
      <strong class="sum">{{ sum }}</strong>
    </figcaption>
    <div class="plot" aria-hidden="true">
      <span class="end quiet">{{ yMax }}</span>
      <span
        v-for="(count, index) in counts"
        :key="index"
        class="bar"
        :title="`${formatDay({ nightOf: spans[index]?.day })}: ${count}`"
      >
        <span :style="{ blockSize: `${(count / yMax) * 100}%` }" />
      </span>
    </div>
    <p class="row apart quiet small" aria-hidden="true">
      <span>{{ formatDay({ nightOf: spans[0]?.day }) }}</span>
      <span>{{ formatDay({ nightOf: spans.at(-1)?.day }) }}</span>
    </p>
  </figure>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.sum {
  font: 700 var(--step-2) / 1 var(--display);
}

.plot {
  position: relative;
  display: flex;
  gap: clamp(1px, 0.3%, 4px);
  block-size: 9rem;
  border-block: 1px solid var(--line);
}

.end {
  position: absolute;
  inset-block-start: 0.15rem;
  font-size: var(--step--1);
}

.bar {
  display: flex;
  flex: 1;
  align-items: end;
}

.bar span {
  inline-size: 100%;
  border-radius: 2px 2px 0 0;
  background: var(--accent);
}
</style>
