<script setup lang="ts">
/** A checkbox with its label and error. */
import { useId } from "vue";

const { label, error = "" } = defineProps<{ label: string; error?: string }>();
const isTicked = defineModel<boolean>({ required: true });
const errorId = useId();
</script>

<template>
  <div>
    <label>
      <input
        v-model="isTicked"
        type="checkbox"
        :aria-invalid="error ? true : undefined"
        :aria-describedby="error ? errorId : undefined"
      />
      <span>{{ label }}</span>
    </label>
    <p v-if="error" :id="errorId" class="error small">{{ error }}</p>
  </div>
</template>

<style scoped>
label {
  display: flex;
  gap: 0.75rem;
  align-items: center;
  min-block-size: 2.75rem;
}

input {
  flex: none;
}

.error {
  color: var(--bad);
  font-weight: 650;
}
</style>
