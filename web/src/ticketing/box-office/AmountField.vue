<script setup lang="ts">
/** A required amount of money in major units. An invalid amount prevents its form's submission. */
import { computed, ref, useTemplateRef, watchPostEffect } from "vue";
import PriceInput from "@/events/editor/tickets/PriceInput.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { currencyDigits, maxAmount } from "@/kit/money";

const {
  currency,
  hint = "",
  isPositive,
} = defineProps<{ label: string; currency: string; hint?: string; isPositive?: boolean }>();
const amount = defineModel<number | null>({ required: true });

/** A drawer holds many payments, also in currencies with small units. */
const MAX_PAYMENTS = 1_000;

const input = useTemplateRef("input");
const wasSubmitted = ref(false);
const error = computed(() => {
  const { value } = amount;
  const isValid =
    value !== null &&
    (value > 0 || !isPositive) &&
    value <= MAX_PAYMENTS * maxAmount(currency) &&
    Number(value.toFixed(currencyDigits(currency))) === value;
  return isValid ? "" : t("till.invalidAmount");
});

watchPostEffect(() => input.value?.$el.setCustomValidity(error.value));
</script>

<template>
  <FormField
    v-slot="{ bind }"
    :label="`${label} (${currency})`"
    :hint
    :error="wasSubmitted ? error : ''"
  >
    <PriceInput
      ref="input"
      v-model="amount"
      v-bind="bind"
      :currency
      @invalid="wasSubmitted = true"
    />
  </FormField>
</template>
