<script setup lang="ts">
/** A page region with a heading and an optional explanation. */
const { title, hint = "" } = defineProps<{ title: string; hint?: string }>();
</script>

<template>
  <section class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <p v-if="hint" class="quiet prose">{{ hint }}</p>
    <slot />
  </section>
</template>
