<script setup lang="ts">
/** The money of a closed shift, and its entries with their conflicts. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t, tOr } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { describePayment } from "@/ticketing/box-office/texts";
import { useShiftEntries, type Shift, type ShiftEntry } from "@/workspace/box-office/queries";
import VoidDecider from "@/workspace/box-office/VoidDecider.vue";
import { formatVenueTime } from "@/workspace/door/times";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { eventId, timeZone, shiftId, result } = defineProps<{
  eventId: string;
  timeZone: string;
  shiftId: string;
  result: NonNullable<Shift["result"]>;
}>();

const list = useShiftEntries(eventId, shiftId);
const entries = computed(() => uniqueItems(list.data.value, ({ id }) => id));
/** The first five amounts add up to the expected cash. Amounts that are not totals hide at zero. */
const figures = computed(() => {
  const { openingFloat, cashSales, cashBalances, paidIn, expected, counted, difference } = result;
  const paidOut = { ...result.paidOut, amount: -result.paidOut.amount };
  const totals = { expected, counted, difference };
  const { cardSales, cardBalances, voided } = result;
  const all = {
    ...{ openingFloat, cashSales, cashBalances, paidIn, paidOut },
    ...totals,
    ...{ cardSales, cardBalances, voided },
  };
  return (Object.keys(all) as (keyof typeof all)[])
    .map((name) => ({ name, money: all[name], isTotal: name in totals }))
    .filter(({ money, isTotal }) => isTotal || money.amount);
});

function format({ amount, currency }: ShiftEntry["amount"]): string {
  return formatMoney(amount, currency);
}

function describeContact(device: NonNullable<typeof result.device>): string {
  const time = device.lastSeenAt ? formatVenueTime(device.lastSeenAt, timeZone) : "–";
  const { unsentEntries: unsent, allotment } = device;
  return t("boxOffice.lastContact", { time, unsent, allotment });
}

function describe(entry: ShiftEntry): string {
  return [
    formatVenueTime(entry.at, timeZone),
    entry.tender && describePayment(entry),
    entry.reason,
    entry.voidState && t(`till.void.${entry.voidState}`),
    entry.decidedBy,
    entry.isDisregarded && t("boxOffice.notCounted"),
  ]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <dl class="number">
    <div
      v-for="{ name, money, isTotal } in figures"
      :key="name"
      :class="['row apart', { strong: isTotal }]"
    >
      <dt>{{ t(`till.figure.${name}`) }}</dt>
      <dd>{{ format(money) }}</dd>
    </div>
  </dl>
  <p>{{ t("boxOffice.tickets", { count: result.tickets, free: result.freeTickets }) }}</p>
  <p v-if="result.expectedAtCount.amount !== result.expected.amount" class="notice">
    {{ t("boxOffice.changedAfterCount", { amount: format(result.expectedAtCount) }) }}
  </p>
  <p v-if="result.disregarded" class="notice">
    {{
      t("boxOffice.disregarded", {
        count: result.disregarded,
        amount: format(result.disregardedCash),
      })
    }}
  </p>
  <p v-if="result.device" class="notice">
    {{ t("boxOffice.closedInWorkspace") }} {{ describeContact(result.device) }}
  </p>
  <h3>{{ t("boxOffice.entries") }}</h3>
  <QueryResult :query="list">
    <ul class="entries">
      <li v-for="entry in entries" :key="entry.id">
        <p class="row apart strong">
          <span>{{ t(`boxOffice.entry.${entry.kind}`) }}</span>
          <span class="number">{{ format(entry.amount) }}</span>
        </p>
        <p class="quiet small">{{ describe(entry) }}</p>
        <VoidDecider
          v-if="entry.deciderId"
          :user-id="entry.deciderId"
          :is-on-device="Boolean(entry.decidedBy)"
        />
        <StatusBadge v-if="entry.conflict" tone="bad">
          {{ tOr(`boxOffice.conflict.${entry.conflict}`, t("door.conflict.other")) }}
        </StatusBadge>
      </li>
    </ul>
    <LoadMoreButton :list />
  </QueryResult>
</template>

<style scoped>
h3 {
  font-size: var(--step-0);
}

.entries > li {
  padding-block: 0.5rem;
  border-block-start: 1px solid var(--line);
  overflow-wrap: anywhere;
}
</style>
