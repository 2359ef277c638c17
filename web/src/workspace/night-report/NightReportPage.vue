<script setup lang="ts">
/** The night report of one event: all sales, the cash count, and who came in. */
import { useRoute } from "vue-router";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import ArrivalChart from "@/workspace/door/ArrivalChart.vue";
import { formatVenueTime } from "@/workspace/door/times";
import {
  downloadNightReport,
  useNightReport,
  type NightReport,
} from "@/workspace/night-report/queries";
import ReportSummary from "@/workspace/night-report/ReportSummary.vue";
import ReportTable from "@/workspace/night-report/ReportTable.vue";
import ShiftCard from "@/workspace/night-report/ShiftCard.vue";
import * as tables from "@/workspace/night-report/tables";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const eventId = String(useRoute().params.id);
const query = useNightReport(eventId);

function describeShift(shift: NightReport["shifts"][number], timeZone: string): string {
  const times = [shift.openedAt, shift.countedAt].flatMap((time) =>
    time ? [formatVenueTime(time, timeZone)] : [],
  );
  const closing = shift.isClosedWithoutDevice && t("boxOffice.closedInWorkspace");
  return [shift.deviceName, times.join(" – "), closing].filter(Boolean).join(" · ");
}
</script>

<template>
  <WorkspaceLayout :title="t('nightReport.title')">
    <template v-if="query.data.value" #actions>
      <button type="button" class="button" @click="query.refetch()">
        {{ t("nightReport.refresh") }}
      </button>
      <button type="button" class="button" @click="downloadNightReport(eventId, 'pdf')">
        {{ t("statement.pdf") }}
      </button>
      <button type="button" class="button" @click="downloadNightReport(eventId, 'csv')">
        {{ t("statement.csv") }}
      </button>
    </template>
    <QueryResult v-slot="{ data }" :query="query">
      <div class="stack">
        <p>
          <RouterLink :to="{ name: 'sales', params: { id: eventId } }" class="strong">{{
            data.title || t("event.untitled")
          }}</RouterLink>
          <span class="quiet">
            <template v-if="data.nightOf"> · {{ formatDay(data, "long") }}</template>
            · {{ t("nightReport.asOf", { time: formatVenueTime(data.createdAt, data.timeZone) }) }}
          </span>
        </p>
        <p v-if="query.error.value" class="notice bad" role="alert">{{ t("door.stale") }}</p>
        <ReportSummary :report="data" />
      </div>
      <div v-if="data.channels.length" class="pair">
        <ReportTable :table="tables.channelTable(data)" />
        <ReportTable :table="tables.tenderTable(data)" />
      </div>
      <section v-if="data.shifts.length" class="stack small">
        <h2>{{ t("nightReport.shifts") }}</h2>
        <div class="shifts">
          <ShiftCard
            v-for="shift in data.shifts"
            :key="shift.id"
            :name="shift.cashier || t('nightReport.cashier')"
            :detail="describeShift(shift, data.timeZone)"
            :takings="shift.takings"
            :currency="data.currency"
          />
          <ShiftCard
            v-if="data.shifts.length - data.openShifts > 1"
            :name="t('nightReport.total')"
            :detail="t('nightReport.allCounted')"
            :takings="data.takings"
            :currency="data.currency"
          />
        </div>
      </section>
      <ReportTable :table="tables.adjustmentTable(data)" />
      <ReportTable :table="tables.priceTable(data)" />
      <ReportTable :table="tables.bookingTable(data)" />
      <div v-if="data.addOns.length || data.hosts.length" class="pair">
        <ReportTable :table="tables.addOnTable(data)" />
        <ReportTable :table="tables.hostTable(data)" />
      </div>
      <ArrivalChart :arrivals="data.arrivals" :time-zone="data.timeZone" />
      <ReportTable :table="tables.deviceTable(data)" />
      <ReportTable :table="tables.redemptionTable(data)" />
      <p class="quiet small">{{ t("nightReport.note") }}</p>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

.pair {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 22rem), 1fr));
  gap: var(--gap-large) 3rem;
  align-items: start;
}

.shifts {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(100%, 16rem), 1fr));
  gap: var(--gap);
}
</style>
