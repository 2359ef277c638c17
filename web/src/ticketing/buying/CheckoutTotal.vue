<script setup lang="ts">
/** The checkout's total with its discount, fee, VAT and approximate value in the buyer's currency. */
import { computed, shallowRef, watch } from "vue";
import { t } from "@/kit/language";
import { formatMoney, formatPrice } from "@/kit/money";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import type { CheckoutQuote } from "@/ticketing/buying/quote";
import { typeName } from "@/ticketing/offers";
import { useConversion } from "@/ticketing/prices/currency";
import PriceBreakdown from "@/ticketing/prices/PriceBreakdown.vue";
import type { TicketType } from "@/ticketing/types";

const {
  pricing,
  currency,
  count,
  types,
  code = undefined,
} = defineProps<{
  pricing: CheckoutQuote;
  currency: string;
  count: number;
  types: TicketType[];
  code?: string;
}>();

const { quote, total, hasFee, decidesTotal, needsLines, isLoading, hasFailed, rejection } = pricing;
const { approximate } = useConversion(() => currency);
// The previous rows stay in place, invisibly, so that the pay button does not move during a click.
const lastQuote = shallowRef(quote.value);
watch(quote, () => (lastQuote.value = quote.value ?? lastQuote.value));
const breakdown = computed(() => (isLoading.value ? lastQuote.value : quote.value));
const hasLines = computed(
  () => needsLines.value || Boolean(breakdown.value?.discount?.amount || breakdown.value?.addOns),
);

function nameOf(typeId: string): string {
  return typeName(types.find(({ id }) => id === typeId)?.type ?? "");
}
</script>

<template>
  <div aria-live="polite" aria-atomic="true" :aria-busy="isLoading">
    <dl v-if="breakdown && hasLines" class="lines" :class="{ outdated: isLoading }">
      <div
        v-for="({ ticketTypeId, quantity, price }, index) in breakdown.lines"
        :key="index"
        class="row apart"
      >
        <dt>{{ quantity }} × {{ nameOf(ticketTypeId) }} ({{ formatPrice(price) }})</dt>
        <dd class="number">{{ formatMoney(quantity * price.amount, currency) }}</dd>
      </div>
      <div v-if="breakdown.discount?.amount" class="row apart strong discount">
        <dt>{{ t("codeEntry.discount", { code: breakdown.promoCode ?? "" }) }}</dt>
        <dd class="number">{{ formatMoney(-breakdown.discount.amount, currency) }}</dd>
      </div>
      <div v-for="{ name, quantity, price } in breakdown.addOns" :key="name" class="row apart">
        <dt>{{ quantity }} × {{ name }} ({{ formatPrice(price) }})</dt>
        <dd class="number">{{ formatMoney(quantity * price.amount, currency) }}</dd>
      </div>
    </dl>
    <p class="row apart strong total">
      <span>{{ t("checkout.total") }}</span>
      <span class="number" :class="{ quiet: isLoading }">{{ formatMoney(total, currency) }}</span>
    </p>
    <p class="row apart quiet small">
      <span>{{ t(hasFee ? "orders.ticketCount" : "ticketing.total", { count }) }}</span>
      <span class="number">{{ approximate(total) }}</span>
    </p>
    <PriceBreakdown v-if="breakdown" :breakdown="breakdown" :class="{ outdated: isLoading }" />
    <p v-if="code && quote && !quote.promoCode" class="small">{{ t("codeEntry.noEffect") }}</p>
    <p v-if="rejection" class="notice bad">{{ checkoutErrorMessage(rejection) }}</p>
    <p v-else-if="hasFailed" class="row apart small">
      {{ t(decidesTotal ? "checkout.totalUnavailable" : "checkout.vatUnavailable") }}
      <button type="button" class="button" @click="pricing.refetch">{{ t("retry") }}</button>
    </p>
  </div>
</template>

<style scoped>
.total {
  font-size: var(--step-1);
}

.lines {
  margin-block-end: var(--gap-small);
  overflow-wrap: anywhere;
}

.discount {
  color: var(--good);
}

.outdated {
  visibility: hidden;
}
</style>
