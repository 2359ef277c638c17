<script setup lang="ts">
/** The checkout's total with its booking fee, VAT and approximate value in the buyer's currency. */
import { computed, shallowRef, watch } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import type { CheckoutQuote } from "@/ticketing/buying/quote";
import { useConversion } from "@/ticketing/prices/currency";
import PriceBreakdown from "@/ticketing/prices/PriceBreakdown.vue";

const { pricing, currency, count } = defineProps<{
  pricing: CheckoutQuote;
  currency: string;
  count: number;
}>();

const { quote, total, hasFee, isLoading, hasFailed } = pricing;
const { approximate } = useConversion(() => currency);
// The previous rows stay in place, invisibly, so that the pay button does not move during a click.
const lastQuote = shallowRef(quote.value);
watch(quote, () => (lastQuote.value = quote.value ?? lastQuote.value));
const breakdown = computed(() => (isLoading.value ? lastQuote.value : quote.value));
</script>

<template>
  <div aria-live="polite" aria-atomic="true" :aria-busy="isLoading">
    <p class="row apart strong total">
      <span>{{ t("checkout.total") }}</span>
      <span class="number" :class="{ quiet: isLoading }">{{ formatMoney(total, currency) }}</span>
    </p>
    <p class="row apart quiet small">
      <span>{{ t(hasFee ? "orders.ticketCount" : "ticketing.total", { count }) }}</span>
      <span class="number">{{ approximate(total) }}</span>
    </p>
    <PriceBreakdown v-if="breakdown" :breakdown="breakdown" :class="{ outdated: isLoading }" />
    <p v-if="hasFailed" class="row apart small">
      {{ t(hasFee ? "checkout.totalUnavailable" : "checkout.vatUnavailable") }}
      <button type="button" class="button" @click="pricing.refetch">{{ t("retry") }}</button>
    </p>
  </div>
</template>

<style scoped>
.total {
  font-size: var(--step-1);
}

.outdated {
  visibility: hidden;
}
</style>
