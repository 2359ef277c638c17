<script setup lang="ts">
/** The headline figures of a night report, and the reasons why they can still change. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { differenceHint } from "@/workspace/night-report/difference";
import type { NightReport } from "@/workspace/night-report/queries";
import { formatCount } from "@/workspace/reports/numbers";

const { report } = defineProps<{ report: NightReport }>();

const CAVEATS = [
  "openShifts",
  "pendingVoids",
  "unsentScans",
  "shiftConflicts",
  "closedWithoutDevice",
  "staffOutflows",
] as const;

const amount = (value: number) => formatMoney(value, report.currency);
const warnings = computed(() =>
  CAVEATS.filter((name) => report[name]).map((name) =>
    t(`nightReport.${name}`, { count: report[name] }),
  ),
);
</script>

<template>
  <p v-for="warning in warnings" :key="warning" class="notice" role="status">{{ warning }}</p>
  <dl class="number">
    <div class="panel">
      <dt>{{ t("reports.revenue") }}</dt>
      <dd class="value">{{ amount(report.revenue) }}</dd>
      <dd class="quiet">{{ t("nightReport.revenueHint") }}</dd>
    </div>
    <div class="panel">
      <dt>{{ t("nightReport.headcount") }}</dt>
      <dd class="value">{{ formatCount(report.headcount.admitted) }}</dd>
      <dd class="quiet">{{ t("nightReport.headcountHint", { ...report.headcount }) }}</dd>
    </div>
    <template v-if="report.takings">
      <div class="panel">
        <dt>{{ t("nightReport.cashCounted") }}</dt>
        <dd class="value">{{ amount(report.takings.counted) }}</dd>
        <dd class="quiet">
          {{ t("nightReport.expectedHint", { amount: amount(report.takings.expected) }) }}
        </dd>
      </div>
      <div class="panel">
        <dt>{{ t("nightReport.difference") }}</dt>
        <dd class="value" :class="{ differs: report.takings.difference }">
          {{ amount(report.takings.difference) }}
        </dd>
        <dd class="quiet">{{ differenceHint(report) }}</dd>
      </div>
    </template>
  </dl>
</template>

<style scoped>
dl {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap);
  font-size: var(--step--1);
}

.value {
  font: 700 var(--step-2) / 1.3 var(--display);
}

.differs {
  color: var(--bad);
}

@media (width >= 48rem) {
  dl {
    grid-template-columns: repeat(4, minmax(0, 1fr));
  }
}
</style>
