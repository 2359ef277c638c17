<script setup lang="ts">
/** The discount, ticket types and limits of a promo code. A batch cannot reserve tickets. */
import { computed, useId } from "vue";
import PriceInput from "@/events/editor/tickets/PriceInput.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";
import { DISCOUNT_KINDS, reservedType, type CodeDraft } from "@/workspace/selling/codes/draft";
import CurrencySelect from "@/workspace/selling/CurrencySelect.vue";

const {
  types,
  isStanding,
  isBatch = false,
} = defineProps<{ types: TicketType[]; isStanding: boolean; isBatch?: boolean }>();
const draft = defineModel<CodeDraft>({ required: true });

const hintId = useId();
const currency = computed(() => (types[0]?.currency ?? draft.value.currency) || "EUR");
// Keep offering a type that was removed. Dropping it silently could extend the code to all types.
const storedTypeIds = [...draft.value.ticketTypeIds];
const typeIds = computed(() => new Set([...types.map(({ id }) => id), ...storedTypeIds]));
const reservedTypeId = computed({
  get: () => reservedType(draft.value),
  set: (id) => (draft.value.reservedTypeId = id),
});

function typeLabel(typeId: string): string {
  const type = types.find(({ id }) => id === typeId);
  if (!type) return t("codes.removedType");
  const name = typeName(type.type);
  return type.isHidden ? t("codes.hiddenType", { name }) : name;
}
</script>

<template>
  <div class="fields">
    <FormField v-slot="{ bind }" :label="t('codes.discount')">
      <select v-model="draft.discountKind" v-bind="bind">
        <option v-for="kind in DISCOUNT_KINDS" :key="kind" :value="kind">
          {{ t(`codes.discountKind.${kind}`) }}
        </option>
      </select>
    </FormField>
    <FormField
      v-if="draft.discountKind === 'percent'"
      v-slot="{ bind }"
      :label="t('codes.percent')"
    >
      <input
        v-model="draft.percentOff"
        v-bind="bind"
        type="number"
        min="0.01"
        max="100"
        step="0.01"
        required
      />
    </FormField>
    <FormField
      v-else-if="draft.discountKind === 'amount'"
      v-slot="{ bind }"
      :label="t('orders.refundAmountLabel', { currency })"
    >
      <PriceInput
        v-model="draft.amountOff"
        v-bind="bind"
        :currency="currency"
        pattern="\s*(?=.*[1-9])\d[\d.,\s]*"
        required
      />
    </FormField>
  </div>
  <template v-if="isStanding">
    <CurrencySelect v-if="draft.discountKind === 'amount'" v-model="draft.currency" />
    <FormField v-slot="{ bind }" :label="t('codes.types')" :hint="t('standing.typesHint')">
      <textarea v-model="draft.ticketTypeNames" v-bind="bind" rows="2" />
    </FormField>
  </template>
  <fieldset v-else class="stack small" :aria-describedby="hintId">
    <legend>{{ t("codes.types") }}</legend>
    <p :id="hintId" class="quiet">{{ t("codes.typesHint") }}</p>
    <label v-for="id in typeIds" :key="id" class="row">
      <input v-model="draft.ticketTypeIds" type="checkbox" :value="id" />
      {{ typeLabel(id) }}
    </label>
  </fieldset>
  <fieldset class="stack">
    <legend>{{ t("codes.limits") }}</legend>
    <p v-if="isStanding" class="quiet small">{{ t("standing.limitsHint") }}</p>
    <p v-else class="quiet small">
      {{ t(isBatch ? "codes.batchLimitsHint" : "codes.limitsHint") }}
    </p>
    <div class="fields counts">
      <FormField v-slot="{ bind }" :label="t('codes.maxUses')">
        <input v-model="draft.maxUses" v-bind="bind" type="number" min="1" max="1000000" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('codes.maxUsesPerBuyer')">
        <input v-model="draft.maxUsesPerBuyer" v-bind="bind" type="number" min="1" max="1000000" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('codes.maxTickets')">
        <input v-model="draft.maxTicketsPerOrder" v-bind="bind" type="number" min="1" max="100" />
      </FormField>
    </div>
    <div class="fields">
      <FormField v-slot="{ bind }" :label="t('codes.startsAt')">
        <input v-model="draft.startsAt" v-bind="bind" type="datetime-local" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.until')">
        <input v-model="draft.endsAt" v-bind="bind" type="datetime-local" />
      </FormField>
    </div>
  </fieldset>
  <template v-if="!isBatch && reservedTypeId">
    <FormField v-slot="{ bind }" :label="t('codes.reserved')" :hint="t('codes.reservedHint')">
      <input v-model="draft.reservedQuantity" v-bind="bind" type="number" min="1" max="1000000" />
    </FormField>
    <FormField v-if="draft.reservedQuantity" v-slot="{ bind }" :label="t('codes.reservedType')">
      <select v-model="reservedTypeId" v-bind="bind">
        <option v-for="id in draft.ticketTypeIds" :key="id" :value="id">{{ typeLabel(id) }}</option>
      </select>
    </FormField>
  </template>
</template>

<style scoped>
legend {
  font: 650 var(--step-0) / 1.55 var(--text);
  letter-spacing: normal;
}

label.row {
  flex-wrap: nowrap;
  overflow-wrap: anywhere;
}

.fields {
  display: grid;
  gap: var(--gap);
  align-items: end;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 14rem), 1fr));
}

.counts {
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 8rem), 1fr));
}
</style>
