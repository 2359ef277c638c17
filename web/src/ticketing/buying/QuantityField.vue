<script setup lang="ts">
/** A quantity input with increment and decrement buttons. */
import { useId } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { label, max, error } = defineProps<{ label: string; max: number; error: string }>();
const quantity = defineModel<number>({ required: true });
const id = useId();

/** Clamps a value to the allowed range, stores it as the quantity and returns it. */
function set(value: number): number {
  return (quantity.value = Math.min(Math.max(Math.trunc(value) || 0, 0), max));
}

function onChange(event: Event): void {
  const field = event.target as HTMLInputElement;
  // Update the input directly, because Vue does not re-render if the clamped quantity is unchanged.
  field.value = String(set(Number(field.value)));
}
</script>

<template>
  <div role="group" class="row small" :aria-label="label">
    <button
      type="button"
      class="button"
      :aria-label="t('ticketing.decreaseQuantity', { label })"
      :aria-disabled="quantity === 0"
      @click="set(quantity - 1)"
    >
      <AppIcon name="minus" />
    </button>
    <input
      :value="quantity"
      :aria-label="label"
      :aria-invalid="error ? 'true' : undefined"
      :aria-describedby="error ? id : undefined"
      inputmode="numeric"
      autocomplete="off"
      class="number"
      @change="onChange"
    />
    <button
      type="button"
      class="button"
      :aria-label="t('ticketing.increaseQuantity', { label })"
      :aria-disabled="quantity >= max"
      @click="set(quantity + 1)"
    >
      <AppIcon name="plus" />
    </button>
  </div>
  <p v-if="error" :id="id" class="error small">{{ error }}</p>
</template>

<style scoped>
div {
  flex-wrap: nowrap;
}

button {
  inline-size: 2.75rem;
  padding: 0;
}

.number {
  inline-size: 3.5rem;
  text-align: center;
}

.error {
  flex-basis: 100%;
  color: var(--bad);
  font-weight: 650;
}
</style>
