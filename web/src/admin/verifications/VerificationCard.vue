<script setup lang="ts">
/** An organization's legal details, and the previous values of those that changed since approval. */
import { computed } from "vue";
import AccountLinks from "@/admin/components/AccountLinks.vue";
import FactList from "@/admin/components/FactList.vue";
import type { Verification } from "@/admin/verifications/queries";
import VerificationDialog from "@/admin/verifications/VerificationDialog.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { moderationLabel } from "@/moderation/labels";
import { NO_VALUE } from "@/workspace/reports/numbers";

const { verification } = defineProps<{ verification: Verification }>();

const FIELDS = ["name", "username", "legalName", "address", "country", "vatNumber"] as const;

const isPending = computed(() => verification.state === "pending");
const changedFields = computed(() => {
  const { approved, current } = verification;
  return approved ? FIELDS.filter((field) => approved[field] !== current[field]) : [];
});
</script>

<template>
  <div>
    <p class="strong">{{ verification.current.name }}</p>
    <p class="quiet small">
      {{ formatDateTime(verification.changedAt) }} · {{ verification.email }}
      <template v-if="verification.reason">
        · {{ moderationLabel("verificationReason", verification.reason) }}</template
      >
    </p>
  </div>
  <FactList
    :facts="
      FIELDS.map((field) => [`admin.seller.${field}`, verification.current[field] || NO_VALUE])
    "
  />
  <div v-if="changedFields.length" class="notice bad">
    <p class="strong">{{ t("admin.verifications.changed") }}</p>
    <FactList
      :facts="
        changedFields.map((field) => [
          `admin.seller.${field}`,
          verification.approved?.[field] || NO_VALUE,
        ])
      "
    />
  </div>
  <div v-if="verification.linkedAccounts" class="notice bad stack">
    <p class="strong">{{ t("admin.verifications.linked") }}</p>
    <div v-for="(account, index) in verification.linkedAccounts" :key="index" class="stack small">
      <p class="strong">
        {{ account.name ?? t("admin.deletedAccount") }}
        <template v-if="account.isSuspended"> · {{ t("admin.verifications.suspended") }}</template>
        <template v-for="debt in account.debts" :key="debt.currency">
          · {{ t("admin.verifications.debt", { money: formatPrice(debt) }) }}</template
        >
      </p>
      <p>{{ account.matches.map((kind) => t(`admin.debts.match.${kind}`)).join(", ") }}</p>
      <AccountLinks v-if="account.userId" :id="account.userId" />
    </div>
    <p class="small">{{ t("admin.verifications.linkedHint") }}</p>
  </div>
  <div class="row apart">
    <AccountLinks :id="verification.organizationId" />
    <div class="row small">
      <VerificationDialog v-if="isPending" :verification="verification" decision="approve" />
      <VerificationDialog v-if="isPending" :verification="verification" decision="reject" />
      <VerificationDialog
        v-if="verification.state === 'verified' || (isPending && verification.approved)"
        :verification="verification"
        decision="revoke"
      />
    </div>
  </div>
</template>
