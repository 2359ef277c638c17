<script setup lang="ts">
/** An event's formatted description. It is plain text until the Markdown parser has loaded. */
import { shallowRef, type VNodeChild } from "vue";

const { text } = defineProps<{ text: string }>();

const render = shallowRef((source: string): VNodeChild => source);
const FormattedText = () => render.value(text);

import("@/events/description/markdown").then(
  ({ renderMarkdown }) => (render.value = renderMarkdown),
  () => undefined,
);
</script>

<template>
  <div class="prose stack markdown"><FormattedText /></div>
</template>

<style scoped>
.markdown :deep(:is(ul, ol)) {
  padding-inline-start: 1.5rem;
}
</style>
