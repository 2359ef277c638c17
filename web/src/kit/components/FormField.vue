<script setup lang="ts">
/** A form field with a label, hint and error. Apply the `bind` slot prop to the input element. */
import { computed, useId } from "vue";

const {
  label,
  hint = "",
  error = "",
} = defineProps<{ label: string; hint?: string; error?: string }>();

const id = useId();
const bind = computed(() => ({
  id,
  "aria-invalid": error ? ("true" as const) : undefined,
  "aria-describedby":
    [hint && `${id}-hint`, error && `${id}-error`].filter(Boolean).join(" ") || undefined,
}));
</script>

<template>
  <div class="stack small">
    <label :for="id" class="strong">{{ label }}</label>
    <slot :bind="bind" />
    <p v-if="hint" :id="`${id}-hint`" class="quiet small">{{ hint }}</p>
    <p v-if="error" :id="`${id}-error`" class="error small">{{ error }}</p>
  </div>
</template>

<style scoped>
.error {
  color: var(--bad);
  font-weight: 650;
}
</style>
