<script setup lang="ts">
/** Selects the currency of an amount that applies to several events. */
import { computed, watchEffect } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { usePaymentSettings } from "@/workspace/payouts/queries";

const { hint = undefined } = defineProps<{ hint?: string }>();
const currency = defineModel<string>({ required: true });

const { data: settings } = usePaymentSettings();
const currencies = computed(() => settings.value?.currencies ?? []);
const options = computed(() => new Set([...currencies.value, currency.value].filter(Boolean)));
// The event editor has the same default.
watchEffect(() => {
  if (!currency.value && currencies.value[0])
    currency.value = currencies.value.includes("EUR") ? "EUR" : currencies.value[0];
});
</script>

<template>
  <FormField
    v-slot="{ bind }"
    :label="t('editor.currency')"
    :hint="hint ?? t('standing.currencyHint')"
  >
    <select v-model="currency" v-bind="bind" required>
      <option v-for="code in options" :key="code">{{ code }}</option>
    </select>
  </FormField>
</template>
