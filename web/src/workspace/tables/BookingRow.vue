<script setup lang="ts">
/** A party with its table, its balance and what staff can do for it. */
import { useMutation } from "@pinia/colada";
import { computed, ref, watchEffect } from "vue";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import type { EventTimes } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { formatCutOff, type Zone } from "@/ticketing/tables/zones";
import { useRefresh } from "@/workspace/door/queries";
import StatusBadge from "@/workspace/StatusBadge.vue";
import { errorText } from "@/workspace/tables/errors";

const { event, party, freeTables } = defineProps<{
  event: EventTimes & { eventId: string };
  party: components["schemas"]["TablePartyView"];
  /** The zone's tables that no other party has. */
  freeTables: Zone["tables"];
}>();

const PATH = "/events/{event_id}/table-bookings/{order_id}";
const TONES = { expected: "neutral", arrived: "good", "no-show": "bad" } as const;
const EXTENSION_MINUTES = 30;
const params = { path: { event_id: event.eventId, order_id: party.orderId } };
const booking = computed(() => party.booking);
const name = computed(() => party.name || party.orderNumber);
const tables = computed(() =>
  freeTables.filter(({ maxParty }) => maxParty >= booking.value.partySize),
);
const amounts = computed(() =>
  (["balanceDue", "balancePaid", "balanceToReturn", "minimumSpend"] as const)
    .map((key) => ({ key, ...booking.value[key] }))
    .filter(({ amount }) => amount)
    .map(({ key, amount, currency }) => `${t(`tables.${key}`)} ${formatMoney(amount, currency)}`),
);
const isCancelled = computed(() => booking.value.isEnded && booking.value.state !== "no-show");
const status = computed(() => {
  if (isCancelled.value) return t("tables.state.ended");
  const { state, holdMinutes, partySize } = booking.value;
  if (party.enteredGuests)
    return t("guests.arrived", { arrived: party.enteredGuests, total: partySize });
  if (holdMinutes == null) return t(`tables.state.${state}`);
  return t("tables.heldUntil", { time: formatCutOff(event, holdMinutes) });
});

const tableName = ref<string | null>(null);
const showStoredTable = () => (tableName.value = booking.value.tableName ?? null);
watchEffect(showStoredTable);
const { mutate: send } = useMutation({
  mutation: (request: () => Promise<unknown>) => request(),
  onError: (error) => {
    showStoredTable();
    showToast(errorText(error), "bad");
  },
  onSettled: useRefresh(),
});

function assign(): void {
  const input = { tableName: tableName.value };
  send(() => body(ticketing.PUT(`${PATH}/table`, { params, body: input })));
}

function holdLonger(minutes: number): void {
  const input = { holdMinutes: minutes + EXTENSION_MINUTES };
  send(() => body(ticketing.PUT(`${PATH}/cut-off`, { params, body: input })));
}

function recordArrival(): void {
  send(() => body(ticketing.PUT(`${PATH}/arrival`, { params })));
}
</script>

<template>
  <li class="row apart">
    <div class="details">
      <p class="strong">
        <bdi>{{ name }}</bdi> · {{ t("tables.guests", { count: booking.partySize }) }}
      </p>
      <p class="quiet small">{{ [booking.rateName, ...amounts].join(" · ") }}</p>
      <StatusBadge :tone="isCancelled ? 'bad' : TONES[booking.state]">{{ status }}</StatusBadge>
    </div>
    <div v-if="!isCancelled || party.canReinstate" class="row small">
      <select
        v-if="!booking.isEnded"
        v-model="tableName"
        :aria-label="t('tables.tableOf', { name })"
        @change="assign"
      >
        <option :value="null">{{ t("tables.unassigned") }}</option>
        <option v-for="table in tables" :key="table.name" :value="table.name">
          {{ table.name }} ({{ table.minParty }}–{{ table.maxParty }})
        </option>
      </select>
      <button
        v-if="booking.holdMinutes != null"
        type="button"
        class="button"
        @click="holdLonger(booking.holdMinutes)"
      >
        {{ t("tables.holdLonger", { minutes: EXTENSION_MINUTES }) }}
        <span class="unseen">{{ name }}</span>
      </button>
      <button
        v-if="booking.state === 'expected' || party.canReinstate"
        type="button"
        class="button"
        @click="recordArrival"
      >
        {{ t(party.canReinstate ? "tables.reinstate" : "tables.markArrived") }}
        <span class="unseen">{{ name }}</span>
      </button>
    </div>
  </li>
</template>

<style scoped>
li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

select {
  inline-size: auto;
  max-inline-size: 100%;
}

.details {
  flex: 1 1 14rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
