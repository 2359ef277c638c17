<script setup lang="ts">
/** The statement of one event: how its sales add up to the payout. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import { organizerId } from "@/teams/acting";
import CommissionTable from "@/workspace/payouts/CommissionTable.vue";
import PauseNotice from "@/workspace/payouts/PauseNotice.vue";
import PayoutList from "@/workspace/payouts/PayoutList.vue";
import PayoutStatus from "@/workspace/payouts/PayoutStatus.vue";
import { downloadStatement, usePaymentSettings, useSettlement } from "@/workspace/payouts/queries";
import StatementTable from "@/workspace/payouts/StatementTable.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const eventId = String(useRoute().params.id);
const query = useSettlement(eventId);
const { data: settings } = usePaymentSettings();
const hint = computed(() => {
  const { state, isHeldForDebt, announcedEnd } = query.data.value ?? {};
  if (isHeldForDebt) return t("statement.hint.debt");
  if (state === "accruing" && announcedEnd) return t("statement.hint.movedEarlier");
  if (state === "failed" || state === "unknown") return t(`statement.hint.${state}`);
  if (state !== "due" || !settings.value) return "";
  return t(settings.value.payoutMode === "manual" ? "payouts.manual" : "statement.hint.due");
});
</script>

<template>
  <WorkspaceLayout :title="t('statement.title')">
    <template v-if="query.data.value" #actions>
      <button type="button" class="button" @click="downloadStatement(eventId, 'pdf')">
        {{ t("statement.pdf") }}
      </button>
      <button type="button" class="button" @click="downloadStatement(eventId, 'csv')">
        {{ t("statement.csv") }}
      </button>
    </template>
    <QueryResult v-slot="{ data }" :query="query">
      <EmptyNotice v-if="!data" :text="t('payouts.empty')" />
      <div v-else class="statement stack large">
        <section class="stack">
          <h2>{{ data.eventTitle || t("event.untitled") }}</h2>
          <p class="row">
            <PayoutStatus :state="data.state" />
            <span v-if="data.dueAt" class="quiet small">{{
              t("payouts.dueAt", { date: formatDateTime(data.dueAt) })
            }}</span>
          </p>
          <MeasureNotice v-if="data.isOnHold" kind="payoutHeld" :owner-id="organizerId" />
          <PauseNotice v-else-if="data.payoutPause && data.owed > 0" :pause="data.payoutPause" />
          <p v-else-if="hint" class="notice">{{ hint }}</p>
          <div class="panel"><StatementTable :settlement="data" /></div>
          <p class="quiet small">{{ t("statement.vatHint") }}</p>
        </section>
        <section v-if="data.payouts.length" class="stack">
          <h2>{{ t("payouts.transfers") }}</h2>
          <PayoutList class="panel" :settlement="data" />
        </section>
        <CommissionTable :event-id="eventId" />
      </div>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
.statement {
  max-inline-size: 42rem;
}
</style>
