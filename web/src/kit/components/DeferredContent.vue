<script setup lang="ts">
/** Shows its content a frame after what is around it: made at once, a page holds a phone up. */
import { ref } from "vue";
import { arrival } from "@/kit/arrival";
import { afterFrame } from "@/kit/frames";

const isDue = ref(arrival.isReturn());

void afterFrame().then(() => (isDue.value = true));
</script>

<template>
  <slot v-if="isDue" />
</template>
