<script setup lang="ts">
/** Approves, rejects or revokes an organization's verification. */
import { ref } from "vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import ReasonsFields from "@/admin/components/ReasonsFields.vue";
import {
  decideVerification,
  REASONS,
  type Reason,
  type Verification,
  type VerificationDecision,
} from "@/admin/verifications/queries";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { moderationLabel } from "@/moderation/labels";

const { verification, decision } = defineProps<{
  verification: Verification;
  decision: VerificationDecision;
}>();

const reason = ref<Reason>();
const reasons = ref({ facts: "", reference: "" });

async function send(reviewedVerification: Verification): Promise<string> {
  await decideVerification(
    reviewedVerification,
    decision,
    decision === "approve" ? {} : { reason: reason.value, ...reasons.value },
  );
  return t("admin.decision.saved");
}
</script>

<template>
  <ActionDialog
    v-slot="{ errors }"
    :label="t(`admin.verifications.${decision}`)"
    :subject="verification"
    :send="send"
    :tone="decision === 'approve' ? 'main' : undefined"
  >
    <p class="strong">{{ verification.current.name }} · {{ verification.current.legalName }}</p>
    <p v-if="decision === 'approve'">{{ t("admin.verifications.approveHint") }}</p>
    <template v-else>
      <p class="notice">{{ t("admin.verifications.denyHint") }}</p>
      <FormField v-slot="{ bind }" :label="t('admin.reason')" :error="errors.reason">
        <select v-model="reason" v-bind="bind" name="reason" required>
          <option v-for="code in REASONS" :key="code" :value="code">
            {{ moderationLabel("verificationReason", code) }}
          </option>
        </select>
      </FormField>
      <ReasonsFields
        v-model:facts="reasons.facts"
        v-model:reference="reasons.reference"
        :errors="errors"
      />
    </template>
  </ActionDialog>
</template>
