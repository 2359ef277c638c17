<script setup lang="ts">
/** How a drawer's cash adds up, and the other door sales. An open shift has no takings yet. */
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import type { Takings } from "@/workspace/night-report/queries";
import { formatCount } from "@/workspace/reports/numbers";

const {
  name,
  detail = "",
  takings,
  currency,
} = defineProps<{
  name: string;
  detail?: string;
  takings: Takings | null | undefined;
  currency: string;
}>();

const DRAWER = [
  "openingFloat",
  "cash",
  "paidIn",
  "paidOut",
  "expected",
  "counted",
  "difference",
] as const;
const SUMS = new Set(["expected", "counted", "difference"]);
</script>

<template>
  <div class="panel stack small" role="group" :aria-label="name">
    <div>
      <h3>{{ name }}</h3>
      <p v-if="detail" class="quiet small">{{ detail }}</p>
    </div>
    <p v-if="!takings" class="quiet">{{ t("nightReport.notCounted") }}</p>
    <template v-else>
      <dl class="number">
        <div
          v-for="figure in DRAWER"
          :key="figure"
          :class="[figure, { strong: SUMS.has(figure), differs: takings.difference }]"
        >
          <dt>{{ t(`nightReport.${figure}`) }}</dt>
          <dd>{{ formatMoney(takings[figure], currency) }}</dd>
        </div>
      </dl>
      <p v-if="takings.late" class="notice small">
        {{ t("nightReport.late", { amount: formatMoney(takings.late, currency) }) }}
      </p>
      <dl class="number quiet small">
        <div v-for="figure in ['card', 'voided'] as const" :key="figure">
          <dt>{{ t(`nightReport.${figure}`) }}</dt>
          <dd>{{ formatMoney(takings[figure], currency) }}</dd>
        </div>
        <div>
          <dt>{{ t("reports.ticketsSold") }}</dt>
          <dd>{{ formatCount(takings.tickets) }}</dd>
        </div>
        <div>
          <dt>{{ t("nightReport.freeTickets") }}</dt>
          <dd>{{ formatCount(takings.freeTickets) }}</dd>
        </div>
      </dl>
    </template>
  </div>
</template>

<style scoped>
h3 {
  font-size: var(--step-0);
  overflow-wrap: anywhere;
}

dl > div {
  display: flex;
  justify-content: space-between;
  gap: var(--gap);
  padding-block: 0.15rem;
}

.expected,
dl ~ dl {
  border-block-start: 1px solid var(--line);
}

dl ~ dl {
  padding-block-start: 0.35rem;
}

.difference.differs {
  color: var(--bad);
}
</style>
