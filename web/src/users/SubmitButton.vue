<script setup lang="ts">
/** A form's submit button and its form-level error message. */
const {
  label,
  problem = "",
  isSubmitting = false,
} = defineProps<{ label: string; problem?: string; isSubmitting?: boolean }>();
</script>

<template>
  <p v-if="problem" class="notice bad" role="alert">{{ problem }}</p>
  <p>
    <button type="submit" class="button main" :aria-disabled="isSubmitting">{{ label }}</button>
  </p>
</template>
