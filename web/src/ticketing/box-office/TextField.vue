<script setup lang="ts">
/** A name or a reason. A blank text prevents its form's submission. */
import FormField from "@/kit/components/FormField.vue";

defineProps<{ label: string; maxLength: number }>();
const text = defineModel<string>({ required: true });
</script>

<template>
  <FormField v-slot="{ bind }" :label>
    <input
      v-model.trim="text"
      v-bind="bind"
      :maxlength="maxLength"
      required
      pattern=".*[\p{L}\p{N}].*"
      autocomplete="off"
    />
  </FormField>
</template>
