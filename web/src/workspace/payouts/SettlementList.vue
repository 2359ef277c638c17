<script setup lang="ts">
/** One settlement per event, the latest due date first. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import EventDay from "@/events/EventDay.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import PayoutList from "@/workspace/payouts/PayoutList.vue";
import PayoutStatus from "@/workspace/payouts/PayoutStatus.vue";
import { useSettlements } from "@/workspace/payouts/queries";
import { payoutTotal } from "@/workspace/payouts/statement";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { delayDays } = defineProps<{ delayDays: number }>();

const list = useSettlements();
const settlements = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
</script>

<template>
  <section class="stack" :aria-label="t('payouts.statements')">
    <h2>{{ t("payouts.statements") }}</h2>
    <p class="quiet">{{ t("payouts.schedule", { days: delayDays }) }}</p>
    <QueryResult :query="list">
      <EmptyNotice v-if="!settlements.length" :text="t('payouts.empty')" />
      <ul v-else class="stack">
        <li v-for="settlement in settlements" :key="settlement.eventId" class="panel stack">
          <div>
            <p class="title row apart strong">
              <RouterLink :to="{ name: 'statement', params: { id: settlement.eventId } }">{{
                settlement.eventTitle || t("event.untitled")
              }}</RouterLink>
              <span class="number">{{
                formatMoney(payoutTotal(settlement), settlement.currency)
              }}</span>
            </p>
            <p class="row">
              <EventDay :event-id="settlement.eventId" />
              <PayoutStatus :state="settlement.state" />
              <StatusBadge v-if="settlement.isOnHold || settlement.isHeldForDebt" tone="bad">{{
                t("payouts.onHold")
              }}</StatusBadge>
              <StatusBadge v-else-if="settlement.payoutPause && settlement.owed > 0" tone="bad">{{
                t("payouts.paused")
              }}</StatusBadge>
              <span v-if="settlement.dueAt" class="quiet small">{{
                t("payouts.dueAt", { date: formatDateTime(settlement.dueAt) })
              }}</span>
            </p>
          </div>
          <PayoutList v-if="settlement.payouts.length" :settlement="settlement" />
        </li>
      </ul>
      <LoadMoreButton :list="list" />
    </QueryResult>
  </section>
</template>

<style scoped>
.title {
  flex-wrap: nowrap;
  align-items: baseline;
}

.number {
  flex: none;
}
</style>
