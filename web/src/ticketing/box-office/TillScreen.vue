<script setup lang="ts">
/** The box office. The keys and the tenders are at the bottom, within reach of a thumb. */
import { computed, shallowRef, watch } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatMinor, toMinor } from "@/ticketing/box-office/amounts";
import type { BoxOfficeState, Tender } from "@/ticketing/box-office/api";
import BalanceList from "@/ticketing/box-office/BalanceList.vue";
import CheckoutCode from "@/ticketing/box-office/CheckoutCode.vue";
import CountForm from "@/ticketing/box-office/CountForm.vue";
import { describeEntry } from "@/ticketing/box-office/history";
import MovementForm from "@/ticketing/box-office/MovementForm.vue";
import { closedReason, countTickets } from "@/ticketing/box-office/offers";
import PaymentList from "@/ticketing/box-office/PaymentList.vue";
import ReasonForm from "@/ticketing/box-office/ReasonForm.vue";
import * as recording from "@/ticketing/box-office/recording";
import SaleKeypad from "@/ticketing/box-office/SaleKeypad.vue";
import ShiftStart from "@/ticketing/box-office/ShiftStart.vue";
import {
  openShiftOf,
  serverShift,
  type StoredEntry,
  type Till,
} from "@/ticketing/box-office/store";
import type { Balance } from "@/ticketing/box-office/tables";
import type { Cart } from "@/ticketing/box-office/useCart";
import { useRecording } from "@/ticketing/box-office/useRecording";
import type { TillSnapshot } from "@/ticketing/box-office/useTill";
import type { ScannerState } from "@/ticketing/scanner/useScanner";

type Dialog =
  | { kind: "menu" | "checkout" | "free" | (typeof MENU)[number] }
  | { kind: "void"; entry: StoredEntry }
  | { kind: "balance"; balance: Balance };

const { scanner, snapshot, till, state, cart, afterChange } = defineProps<{
  scanner: ScannerState;
  snapshot: TillSnapshot;
  till: Till;
  state: BoxOfficeState;
  cart: Cart;
  afterChange: () => Promise<void>;
}>();
/** A balance that a scan has revealed. The screen clears it when its dialog opens. */
const requestedBalance = defineModel<Balance>("balance");

const MENU = ["payments", "tables", "movement", "count"] as const;
const ICONS = { good: "check", warn: "alert", bad: "cross" } as const;
const VOID_NOTICE_MS = 5 * 60_000;

const dialog = shallowRef<Dialog>();
const { isBusy, receipt, record } = useRecording(() => afterChange());
const config = computed(() => scanner.device.config);
const shift = computed(() => openShiftOf(till));
const closed = computed(() => closedReason(state, config.value.rules, scanner.now));
const voids = computed(() => serverShift(till)?.voids ?? []);
const pendingVoids = computed(
  () =>
    voids.value.filter((request) => request.state === "pending").length +
    snapshot.queue.filter(({ input }) => input.kind === "void").length,
);
const recentVoid = computed(() => voids.value.find(({ at }) => scanner.now - at < VOID_NOTICE_MS));

function run(action: Parameters<typeof record>[0]): void {
  dialog.value = undefined;
  void record(action);
}

function confirmation(title: string, entry: StoredEntry) {
  return { title, detail: describeEntry(entry, config.value, state) };
}

function sell(tender: Tender, reason?: string): void {
  const lines = cart.lines.value.map((line) =>
    tender === "free" ? { ...line, unitPrice: 0 } : line,
  );
  if (!lines.length) return;
  run(async () => {
    const entry = await recording.sell(lines, tender, reason, cart.lateGuest.value);
    cart.clear();
    return confirmation(t("till.admit", { count: countTickets(lines) }), entry);
  });
}

function takeBalance(balance: Balance, tender: Tender): void {
  const title = t(balance.amount < 0 ? "till.done.repayment" : "till.done.balance");
  run(async () => confirmation(title, await recording.takeBalance(balance, tender)));
}

function requestVoid(entry: StoredEntry, reason: string): void {
  run(async () => {
    await recording.requestVoid(entry.input.id, reason);
    // It is not green, because the money must not be returned before the approval.
    return { ...confirmation(t("till.done.void"), entry), tone: "warn" };
  });
}

function moveCash(amount: number, reason: string): void {
  run(async () => {
    await recording.moveCash(amount, reason);
    const title = t(amount < 0 ? "till.figure.paidOut" : "till.figure.paidIn");
    return { title, detail: `${formatMinor(Math.abs(amount), state)} · ${reason}` };
  });
}

function openShift(cashier: string, openingFloat: number): void {
  run(async () => {
    await recording.openShift(cashier, openingFloat);
    return { title: t("till.done.open"), detail: cashier };
  });
}

function closeShift(counted: number): void {
  run(async () => {
    await recording.closeShift(toMinor(counted, state));
    cart.clear();
    return { title: t("till.done.close") };
  });
}

watch(
  [requestedBalance, shift],
  ([balance]) => {
    if (!balance || !shift.value) return;
    dialog.value = { kind: "balance", balance };
    requestedBalance.value = undefined;
  },
  { immediate: true },
);
watch(pendingVoids, (count) => {
  if (!count && receipt.value?.tone === "warn") receipt.value = undefined;
});
// A green result must not stay on the screen while the next guest has not paid.
watch(
  () => countTickets(cart.lines.value),
  (count) => count && (receipt.value = undefined),
);
</script>

<template>
  <div class="till" :aria-busy="isBusy">
    <div class="messages stack small">
      <section v-if="receipt" :class="['receipt', receipt.tone]" :aria-label="t('till.result')">
        <AppIcon :name="ICONS[receipt.tone]" />
        <div>
          <h2>{{ receipt.title }}</h2>
          <p class="strong">{{ receipt.detail }}</p>
        </div>
      </section>
      <p v-if="shift && recentVoid" class="notice small" role="status">
        {{ t(`till.void.${recentVoid.state}`) }} · {{ formatMinor(recentVoid.amount, state) }}
      </p>
    </div>
    <ShiftStart v-if="!shift" :till :currency="state" @open="openShift" />
    <div v-else class="controls">
      <div class="tools small">
        <button type="button" class="button" @click="dialog = { kind: 'menu' }">
          {{ t("till.dialog.menu") }}
        </button>
        <button type="button" class="button" @click="dialog = { kind: 'checkout' }">
          {{ t("till.dialog.checkout") }}
        </button>
        <button
          type="button"
          class="button"
          :disabled="!cart.total.value || Boolean(closed)"
          @click="dialog = { kind: 'free' }"
        >
          {{ t("till.tender.free") }}
        </button>
      </div>
      <p v-if="closed" class="notice bad">{{ t(`till.closed.${closed}`) }}</p>
      <p v-else-if="!cart.offers.value.length" class="notice">{{ t("till.noOffers") }}</p>
      <SaleKeypad
        v-else
        :cart
        :currency="state"
        :is-offline="snapshot.isOffline"
        :time-zone="config.event.timeZone"
        @sell="sell"
      />
    </div>

    <ModalDialog
      :model-value="dialog !== undefined"
      :title="t(`till.dialog.${dialog?.kind ?? 'menu'}`)"
      @update:model-value="dialog = undefined"
    >
      <template v-if="dialog?.kind === 'menu'">
        <p>{{ t("till.cashier") }}: {{ shift?.cashier }}</p>
        <button
          v-for="kind in MENU"
          :key="kind"
          type="button"
          class="button"
          @click="dialog = { kind }"
        >
          {{ t(`till.dialog.${kind}`) }}
        </button>
      </template>
      <CheckoutCode v-else-if="dialog?.kind === 'checkout'" :event-id="till.eventId" :state />
      <ReasonForm
        v-else-if="dialog?.kind === 'free'"
        :action="t('till.admitFree')"
        @confirm="sell('free', $event)"
      >
        <p class="strong">{{ t("till.tickets", { count: countTickets(cart.lines.value) }) }}</p>
      </ReasonForm>
      <PaymentList
        v-else-if="dialog?.kind === 'payments'"
        :till
        :config
        :currency="state"
        @void="dialog = { kind: 'void', entry: $event }"
      />
      <ReasonForm
        v-else-if="dialog?.kind === 'void'"
        :action="t('till.requestVoid')"
        @confirm="requestVoid(dialog.entry, $event)"
      >
        <p class="strong">{{ describeEntry(dialog.entry, config, state) }}</p>
        <p>{{ t("till.voidHint") }}</p>
      </ReasonForm>
      <BalanceList
        v-else-if="dialog?.kind === 'tables'"
        :device="scanner.device"
        :state
        @select="dialog = { kind: 'balance', balance: $event }"
      />
      <template v-else-if="dialog?.kind === 'balance'">
        <p class="strong">{{ dialog.balance.tableLabel }}</p>
        <p class="amount number">{{ formatMinor(dialog.balance.amount, state) }}</p>
        <p v-if="dialog.balance.amount < 0" class="notice">{{ t("till.repaymentHint") }}</p>
        <p v-else-if="snapshot.isOffline" class="notice">{{ t("till.balanceOffline") }}</p>
        <div class="tools">
          <button
            v-for="tender in ['card', 'cash'] as const"
            :key="tender"
            type="button"
            :class="['button', { main: tender === 'cash' }]"
            @click="$event.detail < 2 && takeBalance(dialog.balance, tender)"
          >
            {{ t(`till.tender.${tender}`) }}
          </button>
        </div>
      </template>
      <MovementForm v-else-if="dialog?.kind === 'movement'" :currency="state" @move="moveCash" />
      <CountForm v-else-if="dialog" :currency="state.currency" :pending-voids @count="closeShift" />
    </ModalDialog>
  </div>
</template>

<style scoped>
.till,
.controls {
  display: flex;
  flex-direction: column;
  gap: var(--gap-small);
}

.till,
.messages {
  flex: 1;
}

/* The result stays visible while scrolling. Its space is reserved, so that no key moves. */
.messages {
  min-block-size: 4.75rem;
  position: sticky;
  inset-block-start: 0;
  z-index: 1;
  pointer-events: none;
}

[aria-busy="true"] .controls {
  pointer-events: none;
  opacity: 0.55;
}

.receipt {
  display: flex;
  align-items: center;
  gap: var(--gap);
  padding: 0.75rem 1rem;
  border-radius: var(--radius-large);
  background: var(--good);
  color: var(--ground);
  overflow-wrap: anywhere;
}

.receipt.warn {
  background: var(--warn);
}

/* Much darker than the green, so that colour-blind staff can distinguish the two. */
.receipt.bad {
  background: oklch(48% 0.19 25);
  color: white;
}

.receipt svg {
  inline-size: 2.5rem;
  block-size: 2.5rem;
}

.tools {
  display: flex;
  gap: var(--gap-small);
}

.tools .button {
  flex: 1;
  padding-inline: 0.5rem;
  line-height: 1.15;
}

.amount {
  font: 700 var(--step-3) / 1.1 var(--display);
}
</style>
