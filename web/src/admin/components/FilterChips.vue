<script setup lang="ts" generic="Value extends string">
/** A row of buttons that selects one value of a filter. */
const { label, values, valueLabel } = defineProps<{
  label: string;
  values: readonly Value[];
  valueLabel: (value: Value) => string;
}>();
const selected = defineModel<Value>({ required: true });
</script>

<template>
  <div class="row small" role="group" :aria-label="label">
    <button
      v-for="value in values"
      :key="value"
      type="button"
      class="chip"
      :aria-pressed="value === selected"
      @click="selected = value"
    >
      {{ valueLabel(value) }}
    </button>
  </div>
</template>
