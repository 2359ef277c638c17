<script setup lang="ts">
/** The one-time code input for two-factor authentication. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { error = "" } = defineProps<{ error?: string }>();
const code = defineModel<string>({ required: true });
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('users.code')" :hint="t('users.codeHint')" :error="error">
    <input
      v-bind="bind"
      v-model.trim="code"
      name="otp"
      inputmode="numeric"
      autocomplete="one-time-code"
      required
    />
  </FormField>
</template>
