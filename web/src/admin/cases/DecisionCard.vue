<script setup lang="ts">
/** A decision with its appeal and resolution, and the buttons that uphold or reverse it. */
import CaseStatus from "@/admin/cases/CaseStatus.vue";
import { accountName, type Decision, type ModerationCase } from "@/admin/cases/queries";
import ResolutionDialog from "@/admin/cases/ResolutionDialog.vue";
import FactList from "@/admin/components/FactList.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { reasonLabel } from "@/moderation/audit/entries";
import { decisionLabel, moderationLabel } from "@/moderation/labels";

const { moderationCase, decision } = defineProps<{
  moderationCase: ModerationCase;
  decision: Decision;
}>();
</script>

<template>
  <article class="panel stack">
    <header class="row apart">
      <h3>
        {{ decisionLabel(decision) || moderationLabel("outcome", "no-action") }}
      </h3>
      <CaseStatus :status="decision.status" />
    </header>
    <p class="quiet small">
      {{ formatDateTime(decision.decidedAt) }} · {{ accountName(decision.decidedBy) }}
    </p>
    <p class="prose">{{ decision.facts }}</p>
    <FactList
      v-if="decisionLabel(decision)"
      :facts="[
        ['admin.reason', reasonLabel(decision.ground ?? decision.actionGround ?? '')],
        ['admin.decision.basis', decision.basis && moderationLabel('basis', decision.basis)],
        ['admin.decision.reference', decision.reference],
        ['admin.decision.endsAt', decision.endsAt && formatDateTime(decision.endsAt)],
      ]"
    />
    <div v-if="decision.appeal" class="notice">
      <p class="strong small">
        {{ t("admin.decision.appeal") }} · {{ formatDateTime(decision.appeal.createdAt) }}
      </p>
      <p class="prose">{{ decision.appeal.text }}</p>
    </div>
    <div v-if="decision.resolution" class="notice good">
      <p class="strong small">
        {{ moderationLabel("status", decision.status) }} ·
        {{ formatDateTime(decision.resolution.createdAt) }}
      </p>
      <p class="prose">{{ decision.resolution.explanation }}</p>
    </div>
    <div v-if="decisionLabel(decision) && decision.status !== 'reversed'" class="row small">
      <ResolutionDialog
        v-if="decision.status === 'appealed'"
        :moderation-case="moderationCase"
        :decision-id="decision.id"
        outcome="upheld"
      />
      <ResolutionDialog
        :moderation-case="moderationCase"
        :decision-id="decision.id"
        :action="decision.action ?? undefined"
        outcome="reversed"
      />
    </div>
  </article>
</template>
