<script setup lang="ts">
/** Renders a text as a QR code. */
import { encode } from "uqr";
import { computed } from "vue";

const { content, label } = defineProps<{ content: string; label: string }>();

const code = computed(() => encode(content, { ecc: "M", border: 2 }));
const squares = computed(() =>
  code.value.data
    .flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : "")))
    .join(""),
);
</script>

<template>
  <svg :viewBox="`0 0 ${code.size} ${code.size}`" role="img" :aria-label="label">
    <path :d="squares" />
  </svg>
</template>

<style scoped>
svg {
  inline-size: min(100%, 100dvh - 20rem);
  min-inline-size: min(100%, 14rem);
  margin-inline: auto;
  background: white;
  fill: black;
  shape-rendering: crispedges;
}
</style>
