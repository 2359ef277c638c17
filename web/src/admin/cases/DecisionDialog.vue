<script setup lang="ts">
/** The decision form. Its fields become the statement of reasons. */
import { ref } from "vue";
import {
  availableMeasures,
  decisionBody,
  DURATIONS_IN_DAYS,
  emptyDecision,
} from "@/admin/cases/decision";
import { decideCase, type ModerationCase } from "@/admin/cases/queries";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import GroundField from "@/admin/components/GroundField.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { moderationLabel, targetKind } from "@/moderation/labels";

const { moderationCase } = defineProps<{ moderationCase: ModerationCase }>();

const form = ref(emptyDecision());

async function send(reviewedCase: ModerationCase): Promise<string> {
  await decideCase(reviewedCase, decisionBody(form.value));
  form.value = emptyDecision();
  return t("admin.decision.saved");
}
</script>

<template>
  <ActionDialog
    v-slot="{ errors }"
    :label="t('admin.decision.new')"
    :submit-label="t(form.measures.length ? 'admin.decision.apply' : 'admin.decision.dismiss')"
    :subject="moderationCase"
    :send="send"
    tone="main"
  >
    <p v-if="moderationCase.measures.length" class="notice">{{ t("admin.decision.addsUp") }}</p>
    <p v-if="moderationCase.targetType === 'review'" class="notice">
      {{ t("admin.decision.reviewHint") }}
    </p>
    <div class="measures">
      <fieldset
        v-for="{ scope, types } in availableMeasures(
          targetKind(moderationCase),
          moderationCase.owner,
        )"
        :key="scope"
      >
        <legend>{{ moderationLabel("scope", scope) }}</legend>
        <label v-for="type in types" :key="type">
          <input v-model="form.measures" type="checkbox" :value="{ type, scope }" />
          {{ moderationLabel("measure", type) }}
        </label>
      </fieldset>
    </div>
    <p class="quiet small">{{ t("admin.decision.suspendHint") }}</p>
    <template v-if="form.measures.length">
      <FormField v-slot="{ bind }" :label="t('admin.decision.duration')" :error="errors.endsAt">
        <select v-model="form.days" v-bind="bind" name="endsAt">
          <option v-for="days in DURATIONS_IN_DAYS" :key="days" :value="days">
            {{ t("admin.decision.days", { days }) }}
          </option>
        </select>
      </FormField>
      <GroundField v-model="form.ground" :error="errors.ground" />
      <FormField v-slot="{ bind }" :label="t('admin.decision.basis')" :error="errors.basis">
        <select v-model="form.basis" v-bind="bind" name="basis">
          <option value="terms">{{ moderationLabel("basis", "terms") }}</option>
          <option value="law">{{ moderationLabel("basis", "law") }}</option>
        </select>
      </FormField>
      <FormField v-slot="{ bind }" :label="t('admin.decision.reference')" :error="errors.reference">
        <input
          v-model.trim="form.reference"
          v-bind="bind"
          name="reference"
          maxlength="300"
          required
        />
      </FormField>
    </template>
    <FormField
      v-slot="{ bind }"
      :label="t('admin.decision.facts')"
      :hint="form.measures.length ? t('admin.decision.sharedText') : ''"
      :error="errors.facts"
    >
      <textarea v-model.trim="form.facts" v-bind="bind" name="facts" maxlength="2000" required />
    </FormField>
  </ActionDialog>
</template>

<style scoped>
.measures {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 12rem), 1fr));
  gap: var(--gap);
}

legend {
  font: 650 var(--step-0) var(--text);
}

.measures label {
  display: flex;
  gap: var(--gap-small);
  margin-block-start: 0.75rem;
}
</style>
