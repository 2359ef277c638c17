<script setup lang="ts">
/** The transfers of one settlement. */
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import PayoutStatus from "@/workspace/payouts/PayoutStatus.vue";
import type { Settlement } from "@/workspace/payouts/queries";

const { settlement } = defineProps<{ settlement: Settlement }>();
</script>

<template>
  <ul class="stack small" :aria-label="t('payouts.transfers')">
    <li v-for="payout in settlement.payouts" :key="payout.id">
      <p class="row apart">
        <span>{{ formatDateTime(payout.createdAt) }}</span>
        <PayoutStatus :state="payout.state" />
        <span class="number">{{ formatMoney(payout.amount, settlement.currency) }}</span>
      </p>
      <p v-if="payout.reference" class="quiet detail">
        {{ t("payouts.reference", { reference: payout.reference }) }}
      </p>
      <p v-if="payout.failure" class="quiet detail">
        {{ t("payouts.failure", { reason: payout.failure }) }}
      </p>
    </li>
  </ul>
</template>

<style scoped>
.detail {
  overflow-wrap: anywhere;
}
</style>
