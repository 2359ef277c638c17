<script setup lang="ts">
/** The settlements of all organizations, and the transactions that reconciliation cannot match. */
import AdminLayout from "@/admin/AdminLayout.vue";
import AccountFilter from "@/admin/components/AccountFilter.vue";
import ActionDialog from "@/admin/components/ActionDialog.vue";
import AdminSection from "@/admin/components/AdminSection.vue";
import FactList from "@/admin/components/FactList.vue";
import FilterChips from "@/admin/components/FilterChips.vue";
import PagedList from "@/admin/components/PagedList.vue";
import { useChoice } from "@/admin/filters";
import DebtCases from "@/admin/payouts/DebtCases.vue";
import { advancePayout, resumePayouts } from "@/admin/payouts/debts";
import UnmatchedTransactions from "@/admin/payouts/UnmatchedTransactions.vue";
import { useAdminList } from "@/admin/queries";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { useQueryParameter } from "@/workspace/eventFilter";
import PayoutList from "@/workspace/payouts/PayoutList.vue";
import PayoutStatus from "@/workspace/payouts/PayoutStatus.vue";
import StatusBadge from "@/workspace/StatusBadge.vue";

const FILTERS = [
  "all",
  "on-hold",
  "failed",
  "unknown",
  "due",
  "sending",
  "accruing",
  "sent",
] as const;

const state = useChoice("status", FILTERS);
const accountId = useQueryParameter("account");
const list = useAdminList(
  "payouts",
  () => ({
    payoutState: state.value === "all" ? undefined : state.value,
    organizerId: accountId.value || undefined,
  }),
  (query) => body(ticketing.GET("/admin/payouts", { params: { query } })),
);

function filterLabel(filter: (typeof FILTERS)[number]): string {
  if (filter === "all") return t("all");
  return t(filter === "on-hold" ? "admin.payouts.onHold" : `payouts.state.${filter}`);
}

async function advance(eventId: string): Promise<string> {
  await advancePayout(eventId);
  return t("admin.decision.saved");
}

async function resume(eventId: string): Promise<string> {
  await resumePayouts(eventId);
  return t("admin.decision.saved");
}
</script>

<template>
  <AdminLayout :title="t('payouts.title')">
    <AccountFilter v-model="accountId" />
    <DebtCases v-if="!accountId" />
    <UnmatchedTransactions v-if="!accountId" />
    <AdminSection :title="t('payouts.statements')">
      <FilterChips
        v-model="state"
        :label="t('orders.statusLabel')"
        :values="FILTERS"
        :value-label="filterLabel"
      />
      <PagedList
        v-slot="{ item: { settlement, sellerName, accountState } }"
        :list="list"
        :item-key="({ settlement }) => settlement.eventId"
      >
        <div>
          <p class="row apart">
            <RouterLink
              :to="{ name: 'adminSearch', query: { of: 'events', query: settlement.eventId } }"
              class="strong"
              >{{ settlement.eventTitle || t("event.untitled") }}</RouterLink
            >
            <span class="row">
              <StatusBadge v-if="settlement.isOnHold || settlement.isHeldForDebt" tone="bad">{{
                t("admin.payouts.onHold")
              }}</StatusBadge>
              <StatusBadge v-else-if="settlement.payoutPause && settlement.owed > 0" tone="bad">{{
                t("payouts.paused")
              }}</StatusBadge>
              <PayoutStatus :state="settlement.state" />
            </span>
          </p>
          <p class="quiet small">
            {{ t("payouts.dueAt", { date: formatDateTime(settlement.dueAt) }) }}
          </p>
        </div>
        <FactList
          :facts="[
            ['organization', sellerName],
            ['payouts.account', t(`payouts.accountState.${accountState}`)],
            ['admin.payouts.owed', formatMoney(settlement.owed, settlement.currency)],
            ['payouts.figure.paid', formatMoney(settlement.paid, settlement.currency)],
          ]"
        />
        <PayoutList v-if="settlement.payouts.length" :settlement="settlement" />
        <ActionDialog
          v-if="settlement.announcedEnd && settlement.state === 'accruing'"
          :label="t('admin.payouts.advance')"
          :subject="settlement.eventId"
          :send="advance"
        >
          <p>{{ t("admin.payouts.advanceHint") }}</p>
        </ActionDialog>
        <template v-if="settlement.payoutPause && settlement.owed > 0">
          <p class="notice">
            {{
              settlement.payoutPause.endsAt
                ? t("admin.payouts.pausedUntil", {
                    date: formatDateTime(settlement.payoutPause.endsAt),
                  })
                : t("admin.payouts.disputed")
            }}
          </p>
          <ActionDialog
            :label="t('admin.payouts.resume')"
            :subject="settlement.eventId"
            :send="resume"
          >
            <p>{{ t("admin.payouts.resumeHint") }}</p>
          </ActionDialog>
        </template>
      </PagedList>
    </AdminSection>
  </AdminLayout>
</template>
