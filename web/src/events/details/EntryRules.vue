<script setup lang="ts">
/** An event's minimum age, last entry, dress code and accessibility information. */
import { computed } from "vue";
import { formatClock } from "@/events/details/clock";
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";

const { event } = defineProps<{ event: Event }>();

const rules = computed(() =>
  [
    { label: t("event.minimumAge"), text: event.minimumAge && `${event.minimumAge}+` },
    { label: t("event.lastEntry"), text: event.lastEntry && formatClock(event.lastEntry) },
    { label: t("event.dressCode"), text: event.dressCode, isWide: true },
    { label: t("event.accessibility"), text: event.accessibility, isWide: true },
  ].filter(({ text }) => text),
);
</script>

<template>
  <section v-if="rules.length" class="stack" :aria-label="t('event.entry')">
    <h2>{{ t("event.entry") }}</h2>
    <dl class="panel">
      <div v-for="{ label, text, isWide } in rules" :key="label" :class="{ wide: isWide }">
        <dt class="quiet small">{{ label }}</dt>
        <dd :class="isWide ? 'prose' : 'figure'">{{ text }}</dd>
      </div>
    </dl>
  </section>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap);
}

.wide {
  grid-column: 1 / -1;
}

.figure {
  font: 700 var(--step-2) / 1.2 var(--display);
}
</style>
