<script setup lang="ts">
/** Shows the result of the last shift, and opens the next one. */
import { computed, ref } from "vue";
import { t } from "@/kit/language";
import AmountField from "@/ticketing/box-office/AmountField.vue";
import { formatMinor, toMinor, type Currency } from "@/ticketing/box-office/amounts";
import { serverShift, type Till } from "@/ticketing/box-office/store";
import TextField from "@/ticketing/box-office/TextField.vue";

const { till, currency } = defineProps<{ till: Till; currency: Currency }>();
const emit = defineEmits<{ open: [cashier: string, openingFloat: number] }>();

const FIGURES = ["counted", "expected", "difference", "card"] as const;

const cashier = ref("");
const openingFloat = ref<number | null>(null);
const result = computed(() => serverShift(till)?.result);
</script>

<template>
  <section v-if="till.shift" class="panel stack small">
    <h2>{{ t("till.closedShift", { cashier: till.shift.cashier }) }}</h2>
    <dl v-if="result" class="number">
      <div v-for="figure in FIGURES" :key="figure" class="row apart">
        <dt>{{ t(`till.figure.${figure}`) }}</dt>
        <dd :class="['strong', { bad: figure === 'difference' && result.difference }]">
          {{ formatMinor(result[figure], currency) }}
        </dd>
      </div>
    </dl>
    <p v-else>
      {{ t("till.countQueued", { amount: formatMinor(till.shift.counted ?? 0, currency) }) }}
    </p>
  </section>
  <form class="stack" @submit.prevent="emit('open', cashier, toMinor(openingFloat ?? 0, currency))">
    <TextField v-model="cashier" :label="t('till.cashier')" :max-length="60" />
    <AmountField
      v-model="openingFloat"
      :label="t('till.figure.openingFloat')"
      :hint="t('till.floatHint')"
      :currency="currency.currency"
    />
    <button class="button main">{{ t("till.openShift") }}</button>
  </form>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.bad {
  color: var(--bad);
}
</style>
