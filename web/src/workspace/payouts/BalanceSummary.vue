<script setup lang="ts">
/** The organizer's balance in each currency. It is hidden before the first sale. */
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { useBalance } from "@/workspace/payouts/queries";

const FIGURES = ["accruing", "due", "held", "paid"] as const;
const balance = useBalance();
</script>

<template>
  <QueryResult v-slot="{ data }" :query="balance">
    <section
      v-for="item in data.items"
      :key="item.currency"
      class="stack"
      :aria-label="t('payouts.balance', { currency: item.currency })"
    >
      <h2>{{ t("payouts.balance", { currency: item.currency }) }}</h2>
      <p v-if="item.debt > 0" class="notice bad">
        {{ t("payouts.debt", { money: formatMoney(item.debt, item.currency) }) }}
      </p>
      <dl class="number">
        <div v-for="figure in FIGURES" :key="figure" class="panel">
          <dt>{{ t(`payouts.figure.${figure}`) }}</dt>
          <dd>{{ formatMoney(item[figure], item.currency) }}</dd>
        </div>
      </dl>
    </section>
  </QueryResult>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap);
  font-size: var(--step--1);
}

dl > div {
  display: grid;
  align-content: space-between;
}

dd {
  font: 700 var(--step-2) / 1.3 var(--display);
}

@media (width >= 48rem) {
  dl {
    grid-template-columns: repeat(4, minmax(0, 1fr));
  }
}
</style>
