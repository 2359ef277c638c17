<script setup lang="ts">
/** An empty-state message. The slot holds a suggested action. */
const { text } = defineProps<{ text: string }>();
</script>

<template>
  <div class="stack empty">
    <p class="quiet">{{ text }}</p>
    <p><slot /></p>
  </div>
</template>

<style scoped>
.empty {
  justify-items: center;
  padding-block: var(--gap-large);
  text-align: center;
}
</style>
