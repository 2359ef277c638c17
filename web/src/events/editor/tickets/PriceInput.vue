<script setup lang="ts">
/** A price input that uses the locale's number format, such as `15,50`. */
import { ref, watch } from "vue";
import { locale } from "@/kit/language";
import { parseAmount } from "@/kit/money";

const { currency } = defineProps<{ currency: string }>();
const price = defineModel<number | null>({ required: true });

const text = ref(formatValue());

function formatValue(): string {
  if (price.value === null) return "";
  const digits = new Intl.NumberFormat("en", { style: "currency", currency }).resolvedOptions();
  return new Intl.NumberFormat(locale.value, {
    minimumFractionDigits: Number.isInteger(price.value) ? 0 : digits.minimumFractionDigits,
    useGrouping: false,
  }).format(price.value);
}

function parseValue(): void {
  price.value = parseAmount(text.value);
}

watch(price, () => {
  if (parseAmount(text.value) !== price.value) text.value = formatValue();
});
</script>

<template>
  <input
    v-model="text"
    inputmode="decimal"
    autocomplete="off"
    @input="parseValue"
    @change="price !== null && (text = formatValue())"
  />
</template>
