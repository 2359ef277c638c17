<script setup lang="ts">
/** A line graph of one sales metric over the last hours, with a text alternative. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { HEIGHT, maxValue, svgPath, WIDTH, type Values } from "@/platform/graph";
import type { GraphName } from "@/platform/saleHealth";

const { name, values } = defineProps<{ name: GraphName; values: Values }>();

const latest = computed(() => values.at(-1) ?? null);
const summary = computed(() => {
  const highest = maxValue(values);
  return highest === null
    ? t("tonight.noValues")
    : t("tonight.peak", { count: Math.round(highest) });
});
</script>

<template>
  <figure class="panel stack small number">
    <figcaption class="row apart">
      <h3>{{ t(`tonight.${name}`) }}</h3>
      <strong class="now">{{ latest === null ? "–" : Math.round(latest) }}</strong>
    </figcaption>
    <svg
      :viewBox="`0 0 ${WIDTH} ${HEIGHT}`"
      preserveAspectRatio="none"
      role="img"
      :aria-label="`${t(`tonight.${name}`)}: ${summary}`"
    >
      <path :d="svgPath(values)" />
    </svg>
    <p class="quiet small" aria-hidden="true">{{ summary }}</p>
  </figure>
</template>

<style scoped>
h3 {
  font-size: var(--step-0);
}

figcaption {
  flex-wrap: nowrap;
}

.now {
  font: 700 var(--step-2) / 1 var(--display);
}

svg {
  inline-size: 100%;
  block-size: 5rem;
  overflow: visible;
  border-block-end: 1px solid var(--line);
}

path {
  fill: none;
  stroke: var(--accent);
  stroke-width: 2.5;
  stroke-linecap: round;
  stroke-linejoin: round;
  vector-effect: non-scaling-stroke;
}
</style>
