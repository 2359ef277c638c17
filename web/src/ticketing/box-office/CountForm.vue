<script setup lang="ts">
/** Asks for the cash in a drawer, in major units, and for a confirmation, because it is final. */
import { ref } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import AmountField from "@/ticketing/box-office/AmountField.vue";

defineProps<{ currency: string; pendingVoids: number }>();
const emit = defineEmits<{ count: [amount: number] }>();

const amount = ref<number | null>(null);
const reviewedAmount = ref<number>();

function submit(): void {
  if (amount.value === reviewedAmount.value) emit("count", amount.value);
  else reviewedAmount.value = amount.value ?? undefined;
}

/** A double tap must not confirm the amount that its first tap submitted for review. */
function ignoreDoubleTap(event: MouseEvent): void {
  if (event.detail > 1) event.preventDefault();
}
</script>

<template>
  <form class="stack" @submit.prevent="submit">
    <p v-if="pendingVoids" class="notice">
      {{ t("till.countWithVoids", { count: pendingVoids }) }}
    </p>
    <AmountField
      v-model="amount"
      :label="t('till.countLabel')"
      :hint="t('till.countHint')"
      :currency
    />
    <p class="strong" role="status">
      <template v-if="amount === reviewedAmount">
        {{ t("till.countFinal", { amount: formatMoney(amount, currency) }) }}
      </template>
    </p>
    <button class="button main" @click="ignoreDoubleTap">
      {{ amount === reviewedAmount ? t("till.confirmCount") : t("till.continue") }}
    </button>
  </form>
</template>
