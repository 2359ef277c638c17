<script setup lang="ts">
/** Upholds or reverses a decision. */
import { ref } from "vue";
import { resolveDecision, type ModerationCase } from "@/admin/cases/queries";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import FormField from "@/kit/components/FormField.vue";
import { t, tOr } from "@/kit/language";

const {
  moderationCase,
  decisionId,
  outcome,
  action = "",
} = defineProps<{
  moderationCase: ModerationCase;
  decisionId: string;
  /** The action of a decision that has no measures. */
  action?: string;
  outcome: "upheld" | "reversed";
}>();

const explanation = ref("");

async function send(reviewedCase: ModerationCase): Promise<string> {
  await resolveDecision(reviewedCase, decisionId, { outcome, explanation: explanation.value });
  return t("admin.decision.saved");
}
</script>

<template>
  <ActionDialog
    v-slot="{ errors }"
    :label="t(`admin.resolution.${outcome}`)"
    :subject="moderationCase"
    :send="send"
  >
    <p>{{ tOr(`admin.resolution.undo.${action}`, t(`admin.resolution.${outcome}Hint`)) }}</p>
    <FormField
      v-slot="{ bind }"
      :label="t('admin.resolution.explanation')"
      :hint="t('admin.decision.sharedText')"
      :error="errors.explanation"
    >
      <textarea
        v-model.trim="explanation"
        v-bind="bind"
        name="explanation"
        maxlength="2000"
        required
      />
    </FormField>
  </ActionDialog>
</template>
