<script setup lang="ts">
/** Explains approximate prices, and lets the buyer choose their currency or turn them off. */
import { computed, ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { locale, t } from "@/kit/language";
import { currencyChoice, NO_CONVERSION, useConversion } from "@/ticketing/prices/currency";

const { eventCurrency } = defineProps<{ eventCurrency: string }>();

const isOpen = ref(false);
const { query, buyerCurrency } = useConversion(
  () => eventCurrency,
  () => isOpen.value,
);
const selected = computed({
  get: () => buyerCurrency.value || NO_CONVERSION,
  set: (choice) => (currencyChoice.value = choice),
});
const options = computed(() => {
  const names = new Intl.DisplayNames(locale.value, { type: "currency" });
  return (query.data.value ?? [])
    .filter(({ currency }) => currency !== eventCurrency)
    .map(({ currency }) => ({ currency, name: names.of(currency) ?? currency }))
    .sort((a, b) => a.name.localeCompare(b.name, locale.value));
});

function onToggle(event: Event): void {
  isOpen.value = (event.target as HTMLDetailsElement).open;
}
</script>

<template>
  <div class="small">
    <details @toggle="onToggle">
      <summary>{{ t(buyerCurrency ? "prices.changeCurrency" : "prices.showCurrency") }}</summary>
      <QueryResult v-if="isOpen" :query="query">
        <FormField v-slot="{ bind }" :label="t('prices.currency')">
          <select v-model="selected" v-bind="bind">
            <option :value="NO_CONVERSION">
              {{ t("prices.noConversion", { currency: eventCurrency }) }}
            </option>
            <option v-for="{ currency, name } in options" :key="currency" :value="currency">
              {{ name }} ({{ currency }})
            </option>
          </select>
        </FormField>
      </QueryResult>
    </details>
    <p v-if="buyerCurrency" class="quiet">
      {{ t("prices.approximateHint", { own: buyerCurrency, charged: eventCurrency }) }}
    </p>
  </div>
</template>

<style scoped>
summary {
  padding-block: var(--gap-small);
  cursor: pointer;
}

details[open] {
  margin-block-end: var(--gap-small);
}
</style>
