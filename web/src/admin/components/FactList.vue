<script setup lang="ts">
/** Labelled values in columns. Empty values are omitted. */
import { computed } from "vue";
import { t, type Key } from "@/kit/language";

const { facts } = defineProps<{ facts: [label: Key, value: string | null | undefined][] }>();

const shownFacts = computed(() => facts.filter(([, value]) => value));
</script>

<template>
  <dl>
    <div v-for="[label, value] in shownFacts" :key="label">
      <dt class="quiet small">{{ t(label) }}</dt>
      <dd>{{ value }}</dd>
    </div>
  </dl>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(100%, 13rem), 1fr));
  gap: var(--gap-small) 1.5rem;
}
</style>
