<script setup lang="ts">
/** A short status text with a coloured dot. */
const { tone } = defineProps<{ tone: "good" | "bad" | "neutral" }>();
</script>

<template>
  <span :class="['status small strong', tone]"><slot /></span>
</template>

<style scoped>
.status::before {
  content: "";
  display: inline-block;
  inline-size: 0.55em;
  block-size: 0.55em;
  margin-inline-end: 0.45em;
  border-radius: 50%;
  background: var(--quiet);
}

.good::before {
  background: var(--good);
}

.bad::before {
  background: var(--bad);
}
</style>
