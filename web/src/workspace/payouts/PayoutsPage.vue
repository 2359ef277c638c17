<script setup lang="ts">
/** The organizer's payout account, balance, settlements and seller details. */
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import { organizerId } from "@/teams/acting";
import BalanceSummary from "@/workspace/payouts/BalanceSummary.vue";
import { usePaymentSettings, useSeller } from "@/workspace/payouts/queries";
import SellerSetup from "@/workspace/payouts/SellerSetup.vue";
import SettlementList from "@/workspace/payouts/SettlementList.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const settings = usePaymentSettings();
const { data: seller } = useSeller();
</script>

<template>
  <WorkspaceLayout :title="t('payouts.title')">
    <QueryResult v-slot="{ data }" :query="settings">
      <p v-if="data.payoutMode === 'none'" class="notice">{{ t("payouts.disabled") }}</p>
      <template v-else>
        <MeasureNotice v-if="seller?.payoutsOnHold" kind="payoutsHeld" :owner-id="organizerId" />
        <BalanceSummary />
        <div class="columns stack large">
          <SellerSetup :payout-mode="data.payoutMode" />
          <SettlementList :delay-days="data.payoutDelayDays" />
        </div>
      </template>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
@media (width >= 76rem) {
  .columns {
    grid-template-columns: repeat(2, minmax(0, 1fr));
  }
}
</style>
