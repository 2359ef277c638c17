<script setup lang="ts">
/** The steps to get paid, in order: the seller details, the payout account and the review. */
import { nextTick, ref, useTemplateRef } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import PauseNotice from "@/workspace/payouts/PauseNotice.vue";
import PayoutAccount from "@/workspace/payouts/PayoutAccount.vue";
import { usePaymentSettings, useSeller } from "@/workspace/payouts/queries";
import SellerForm from "@/workspace/payouts/SellerForm.vue";
import SellerVerification from "@/workspace/payouts/SellerVerification.vue";

const { payoutMode, returnPath = "" } = defineProps<{
  payoutMode: string;
  /** The page that follows the provider's onboarding. It defaults to the current page. */
  returnPath?: string;
}>();

const seller = useSeller();
const { data: settings } = usePaymentSettings();
const isEditing = ref(false);
const account = useTemplateRef<HTMLElement>("account");
const details = useTemplateRef<HTMLElement>("details");
const isSuspended = useIsOrganizerSuspended();

async function edit(): Promise<void> {
  isEditing.value = true;
  await nextTick();
  details.value?.querySelector("input")?.focus();
}

/** Closes the form and moves focus to the next step. */
function onSaved(): void {
  isEditing.value = false;
  const needsAccount = payoutMode === "connect" && seller.data.value?.accountState === "none";
  (needsAccount ? account : details).value?.focus();
}
</script>

<template>
  <fieldset class="steps stack large" :disabled="isSuspended">
    <p v-if="payoutMode === 'connect' && seller.data.value?.accountState === 'none'">
      {{ t("payouts.order.connect") }}
      {{ t(`payouts.order.${settings?.requiresSellerApproval ? "required" : "optional"}Review`) }}
    </p>
    <section ref="details" class="stack" tabindex="-1" :aria-label="t('seller.title')">
      <h2>{{ t("seller.title") }}</h2>
      <QueryResult v-slot="{ data }" :query="seller">
        <div v-if="data.details && !isEditing" class="panel stack">
          <div>
            <p class="strong">{{ data.details.legalName }}</p>
            <p translate="no">{{ data.details.address }} ({{ data.details.country }})</p>
            <p>{{ data.details.email }}</p>
            <p v-if="data.details.vatNumber">{{ data.details.vatNumber }}</p>
          </div>
          <p v-if="can('manage-payouts')">
            <button type="button" class="button" @click="edit">{{ t("seller.edit") }}</button>
          </p>
        </div>
        <p v-else-if="!can('manage-payouts')" class="panel">{{ t("teams.ownerSetsUpPayouts") }}</p>
        <SellerForm v-else class="panel" :details="data.details ?? null" @saved="onSaved" />
      </QueryResult>
    </section>
    <section
      v-if="payoutMode !== 'none'"
      ref="account"
      class="stack"
      tabindex="-1"
      :aria-label="t('payouts.account')"
    >
      <h2>{{ t("payouts.account") }}</h2>
      <PauseNotice v-if="seller.data.value?.payoutPause" :pause="seller.data.value.payoutPause" />
      <p v-if="payoutMode === 'manual'" class="panel">{{ t("payouts.manual") }}</p>
      <QueryResult v-else v-slot="{ data }" :query="seller">
        <PayoutAccount :seller="data" :return-path="returnPath || $route.path" class="panel" />
      </QueryResult>
    </section>
    <SellerVerification v-if="seller.data.value" :seller="seller.data.value" />
  </fieldset>
</template>

<style scoped>
.steps {
  counter-reset: step;
}

.steps :deep(h2) {
  counter-increment: step;
}

.steps :deep(h2)::before {
  content: counter(step) ". ";
  color: var(--accent);
}
</style>
