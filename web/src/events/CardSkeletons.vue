<script setup lang="ts">
/** Loading placeholders with the size of event cards. */
const { count = 8 } = defineProps<{ count?: number }>();
</script>

<template>
  <div class="grid">
    <div v-for="number in count" :key="number" class="stack small">
      <div class="skeleton poster" />
      <div class="skeleton line" />
    </div>
  </div>
</template>

<style scoped>
.poster {
  aspect-ratio: 4 / 5;
}

.line {
  block-size: 8rem;
}

@media (width < 33rem) {
  .stack {
    display: grid;
    grid-template-columns: 35% minmax(0, 1fr);
  }
}
</style>
