<script setup lang="ts">
/** An organization's legal details, and the previous values of those that changed since approval. */
import { computed } from "vue";
import AccountLinks from "@/admin/components/AccountLinks.vue";
import FactList from "@/admin/components/FactList.vue";
import type { Verification } from "@/admin/verifications/queries";
import VerificationDialog from "@/admin/verifications/VerificationDialog.vue";
import { t } from "@/kit/language";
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
