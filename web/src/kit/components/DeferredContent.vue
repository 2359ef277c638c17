<script setup lang="ts">
/** Renders its slot one frame later, so that a large page does not block a slow device. */
import { ref } from "vue";
import { afterFrame } from "@/kit/frames";
import { pagePosition } from "@/kit/pagePosition";

const isReady = ref(pagePosition.isReturn());

void afterFrame().then(() => (isReady.value = true));
</script>

<template>
  <slot v-if="isReady" />
</template>
