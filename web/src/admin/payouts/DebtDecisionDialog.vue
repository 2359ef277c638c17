<script setup lang="ts">
/** Confirms one decision on a seller's debt case. */
import { ref } from "vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import ReasonsFields from "@/admin/components/ReasonsFields.vue";
import { decideDebtCase, type DebtCase, type DebtDecision } from "@/admin/payouts/debts";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { parseAmount } from "@/kit/money";

const {
  debtCase,
  decision,
  summary = "",
  debtorId = undefined,
} = defineProps<{
  debtCase: DebtCase;
  decision: DebtDecision;
  /** The amounts that the decision is about. */
  summary?: string;
  debtorId?: string;
}>();

const reasons = ref({ facts: "", reference: "" });
const amount = ref("");
const currency = ref(debtCase.debts[0]?.currency);

async function send(reviewedCase: DebtCase): Promise<string> {
  const repayment = { amount: parseAmount(amount.value) ?? 0, currency: currency.value };
  const details = decision === "record-repayment" ? repayment : { debtorId, ...reasons.value };
  await decideDebtCase(reviewedCase, decision, details);
  return t("admin.decision.saved");
}
</script>

<template>
  <ActionDialog
    v-slot="{ errors }"
    :label="t(`admin.debts.action.${decision}`)"
    :subject="debtCase"
    :send="send"
  >
    <p class="strong">{{ [debtCase.sellerName, summary].filter(Boolean).join(" · ") }}</p>
    <p>{{ t(`admin.debts.hint.${decision}`) }}</p>
    <template v-if="decision === 'record-repayment'">
      <FormField v-slot="{ bind }" :label="t('admin.debts.currency')" :error="errors.currency">
        <select v-model="currency" v-bind="bind" name="currency" required>
          <option v-for="debt in debtCase.debts" :key="debt.currency">{{ debt.currency }}</option>
        </select>
      </FormField>
      <FormField v-slot="{ bind }" :label="t('admin.debts.amount')" :error="errors.amount">
        <input v-model="amount" v-bind="bind" name="amount" inputmode="decimal" required />
      </FormField>
    </template>
    <ReasonsFields
      v-if="decision === 'take-over'"
      v-model:facts="reasons.facts"
      v-model:reference="reasons.reference"
      :errors="errors"
    />
  </ActionDialog>
</template>
