<script setup lang="ts">
/** The VAT rate and fee option of a paid ticket type, with a preview of the amounts. */
import { computed, ref, watch } from "vue";
import { platformFee, priceBreakdown } from "@/events/editor/tickets/fees";
import type { TicketFields, TicketType } from "@/events/editor/tickets/tickets";
import FormField from "@/kit/components/FormField.vue";
import { locale, t } from "@/kit/language";
import { formatMoney, parseAmount } from "@/kit/money";
import { usePaymentSettings } from "@/workspace/payouts/queries";

const { currency, stored, error } = defineProps<{
  currency: string;
  /** The ticket type as it was when the editor opened. */
  stored: TicketType | undefined;
  error: string;
}>();
const ticket = defineModel<TicketFields>({ required: true });

const FIGURES = ["total", "vat", "fee", "payout"] as const;
const { data: settings } = usePaymentSettings();

const fee = computed(() => {
  const price = ticket.value.price ?? 0;
  // An event keeps the fee schedule of its first ticket type, so the stored fee takes precedence.
  if (stored?.basePrice === price && stored.currency === currency) return stored.fee;
  return settings.value ? platformFee(price, currency, settings.value) : 0;
});
const breakdown = computed(() => priceBreakdown(ticket.value, currency, fee.value));
const hasFee = computed(() =>
  Boolean(stored?.fee || settings.value?.feePercent || settings.value?.fixedFees.length),
);

const formatRate = () => ticket.value.vatRate?.toLocaleString(locale.value) ?? "";
const parseRate = (text: string) => (text.trim() ? parseAmount(text) : 0);
const rateText = ref(formatRate());
watch(
  () => ticket.value.vatRate,
  (rate) => {
    if (parseRate(rateText.value) !== rate) rateText.value = formatRate();
  },
);
</script>

<template>
  <div v-if="settings && settings.payoutMode !== 'none'" class="stack">
    <div class="fields">
      <FormField
        v-slot="{ bind }"
        :label="t('editor.vatRate')"
        :hint="t('editor.vatRateHint')"
        :error="error"
      >
        <input
          v-bind="bind"
          v-model="rateText"
          inputmode="decimal"
          autocomplete="off"
          maxlength="5"
          @input="ticket.vatRate = parseRate(rateText)"
        />
      </FormField>
      <FormField v-if="hasFee" v-slot="{ bind }" :label="t('editor.fee')">
        <select v-bind="bind" v-model="ticket.passesFee">
          <option :value="false">{{ t("editor.feeAbsorb") }}</option>
          <option :value="true">{{ t("editor.feePassOn") }}</option>
        </select>
      </FormField>
    </div>
    <div v-if="ticket.price" class="stack small">
      <dl class="number">
        <div v-for="figure in FIGURES" :key="figure">
          <dt class="quiet">{{ t(`editor.breakdown.${figure}`) }}</dt>
          <dd class="strong">{{ formatMoney(breakdown[figure], currency) }}</dd>
        </div>
      </dl>
      <p class="quiet">{{ t("editor.breakdownHint") }}</p>
    </div>
  </div>
</template>

<style scoped>
.fields {
  display: grid;
  gap: var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 14rem), 1fr));
}

dl {
  display: grid;
  gap: var(--gap-small) var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 7rem), 1fr));
}

dd {
  font-size: var(--step-0);
}
</style>
