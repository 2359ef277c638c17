<script setup lang="ts">
/** Asks for cash that enters or leaves the drawer without a sale. It emits minor units. */
import { ref } from "vue";
import { t } from "@/kit/language";
import AmountField from "@/ticketing/box-office/AmountField.vue";
import { toMinor, type Currency } from "@/ticketing/box-office/amounts";
import TextField from "@/ticketing/box-office/TextField.vue";

const { currency } = defineProps<{ currency: Currency }>();
const emit = defineEmits<{ move: [amount: number, reason: string] }>();

const direction = ref<"paidOut" | "paidIn">("paidOut");
const amount = ref<number | null>(null);
const reason = ref("");

function submit(): void {
  const sign = direction.value === "paidOut" ? -1 : 1;
  emit("move", sign * toMinor(amount.value ?? 0, currency), reason.value);
}
</script>

<template>
  <form class="stack" @submit.prevent="submit">
    <div class="row" role="radiogroup" :aria-label="t('till.dialog.movement')">
      <label v-for="name in ['paidOut', 'paidIn'] as const" :key="name" class="row small">
        <input v-model="direction" type="radio" name="direction" :value="name" />
        {{ t(`till.figure.${name}`) }}
      </label>
    </div>
    <AmountField
      v-model="amount"
      :label="t('till.amount')"
      :currency="currency.currency"
      is-positive
    />
    <TextField v-model="reason" :label="t('till.reason')" :max-length="200" />
    <button class="button main">{{ t("door.save") }}</button>
  </form>
</template>

<style scoped>
label {
  min-block-size: 2.75rem;
}
</style>
