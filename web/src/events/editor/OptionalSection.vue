<script setup lang="ts">
/** A collapsed part of the event form. Its summary shows the current values. */
import { t } from "@/kit/language";

const { title, values } = defineProps<{ title: string; values: string[] }>();
</script>

<template>
  <details>
    <summary>
      <span class="title">{{ title }}</span>
      <span class="quiet small excerpt">{{
        values.filter(Boolean).join(" · ") || t("editor.optional")
      }}</span>
    </summary>
    <slot />
  </details>
</template>

<style scoped>
details {
  border-block-start: 1px solid var(--line);
}

details[open] {
  padding-block-end: var(--gap);
}

summary {
  display: flex;
  align-items: center;
  gap: var(--gap);
  min-block-size: 3.25rem;
  cursor: pointer;
}

summary::-webkit-details-marker {
  display: none;
}

summary::after {
  content: "";
  flex: none;
  inline-size: 0.5rem;
  block-size: 0.5rem;
  margin-inline: auto 0.5rem;
  border-right: 2px solid;
  border-bottom: 2px solid;
  rotate: 45deg;
}

details[open] summary::after {
  rotate: 225deg;
}

.title {
  font: 700 var(--step-1) / 1.1 var(--display);
}

.excerpt {
  flex: 1;
}

/* The summary has the same text. A hidden legend still names its fieldset. */
details > :deep(fieldset > legend) {
  display: none;
}
</style>
