<script setup lang="ts">
/** A promoter's commission. An event with ticket types fixes the currency of an amount. */
import { watchEffect } from "vue";
import PriceInput from "@/events/editor/tickets/PriceInput.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import CurrencySelect from "@/workspace/selling/CurrencySelect.vue";
import { COMMISSION_KINDS, type CommissionDraft } from "@/workspace/selling/promoters/commission";

const { eventCurrency } = defineProps<{ eventCurrency: string | undefined }>();
const draft = defineModel<CommissionDraft>({ required: true });

watchEffect(() => {
  if (eventCurrency) draft.value.currency = eventCurrency;
});
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('commission.title')" :hint="t('commission.hint')">
    <select v-model="draft.kind" v-bind="bind">
      <option v-for="kind in COMMISSION_KINDS" :key="kind" :value="kind">
        {{ t(`commission.kind.${kind}`) }}
      </option>
    </select>
  </FormField>
  <FormField v-if="draft.kind === 'percent'" v-slot="{ bind }" :label="t('commission.percent')">
    <input
      v-model="draft.percent"
      v-bind="bind"
      type="number"
      min="0.01"
      max="100"
      step="0.01"
      required
    />
  </FormField>
  <template v-else-if="draft.kind === 'amount'">
    <CurrencySelect v-if="!eventCurrency" v-model="draft.currency" />
    <FormField
      v-if="draft.currency"
      v-slot="{ bind }"
      :label="t('orders.refundAmountLabel', { currency: draft.currency })"
      :hint="t('commission.amountHint')"
    >
      <PriceInput
        v-model="draft.amount"
        v-bind="bind"
        :currency="draft.currency"
        pattern="\s*(?=.*[1-9])\d[\d.,\s]*"
        required
      />
    </FormField>
  </template>
</template>
