<script setup lang="ts">
/** A message to ticket holders. The slot holds a footer. */
const { subject, text } = defineProps<{ subject: string; text: string }>();
</script>

<template>
  <div class="panel stack">
    <div>
      <p class="strong" dir="auto">{{ subject }}</p>
      <p class="text" dir="auto">{{ text }}</p>
    </div>
    <slot />
  </div>
</template>

<style scoped>
p {
  overflow-wrap: anywhere;
}

.text {
  white-space: pre-line;
}
</style>
