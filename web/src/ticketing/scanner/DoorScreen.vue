<script setup lang="ts">
/** The scanner of a ready device. A device that sells can switch to the box office. */
import { computed, onScopeDispose, ref, shallowRef, watch } from "vue";
import { t } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import type { LateGuest } from "@/ticketing/box-office/offers";
import PaymentOffer from "@/ticketing/box-office/PaymentOffer.vue";
import { isSeller } from "@/ticketing/box-office/store";
import type { Balance } from "@/ticketing/box-office/tables";
import TillScreen from "@/ticketing/box-office/TillScreen.vue";
import { useCart } from "@/ticketing/box-office/useCart";
import type { TillSnapshot } from "@/ticketing/box-office/useTill";
import VoidRequests from "@/ticketing/box-office/VoidRequests.vue";
import { isWedgeKey } from "@/ticketing/check-in/keyboardWedge";
import ScanScreen from "@/ticketing/scanner/ScanScreen.vue";
import type { ScannerState } from "@/ticketing/scanner/useScanner";

const { scanner, snapshot = undefined } = defineProps<{
  scanner: ScannerState;
  snapshot?: TillSnapshot;
  afterTillChange: () => Promise<void>;
}>();
const emit = defineEmits<{ scanned: []; queued: [] }>();

const MODE_KEY = "door-mode";

const mode = ref(tabStorage.getItem(MODE_KEY) ?? "scan");
const balance = shallowRef<Balance>();
const cart = useCart(
  () => snapshot,
  () => scanner.now,
);
const state = computed(() => snapshot?.till?.state);
const till = computed(() =>
  snapshot?.till && state.value && isSeller(snapshot.till, scanner.device)
    ? snapshot.till
    : undefined,
);
const isSelling = computed(() => till.value !== undefined && mode.value === "sell");

function offerTicket(guest: LateGuest): void {
  cart.offerTo(guest);
  mode.value = "sell";
}

function offerBalance(due: Balance): void {
  balance.value = due;
  mode.value = "sell";
}

/** Shows the scanner for a hand scanner's code, whose final Enter would otherwise press a key. */
function scanOnKeyPress(event: KeyboardEvent): void {
  if (isWedgeKey(event)) mode.value = "scan";
}

watch(mode, (name) => tabStorage.setItem(MODE_KEY, name));
// This listener precedes that of the scan screen, which can focus its field only if it is visible.
window.addEventListener("keydown", scanOnKeyPress, true);
onScopeDispose(() => window.removeEventListener("keydown", scanOnKeyPress, true));
</script>

<template>
  <div class="door">
    <VoidRequests v-if="state" :device="scanner.device" :state :after-change="afterTillChange" />
    <ScanScreen
      v-show="!isSelling"
      v-slot="{ outcome, close }"
      :device="scanner.device"
      :is-paused="isSelling"
      @scanned="emit('scanned')"
      @queued="emit('queued')"
    >
      <PaymentOffer
        v-if="till && state && outcome"
        :outcome
        :device="scanner.device"
        :state
        :offers="cart.offers.value"
        @ticket="(close(), offerTicket($event))"
        @balance="(close(), offerBalance($event))"
      />
    </ScanScreen>
    <template v-if="snapshot && till && state">
      <TillScreen
        v-show="isSelling"
        v-model:balance="balance"
        :scanner
        :snapshot
        :till
        :state
        :cart
        :after-change="afterTillChange"
      />
      <div class="modes" role="group" :aria-label="t('till.mode')">
        <button
          v-for="name in ['scan', 'sell'] as const"
          :key="name"
          type="button"
          class="button"
          :aria-pressed="mode === name"
          @click="mode = name"
        >
          {{ t(`till.mode.${name}`) }}
        </button>
      </div>
    </template>
  </div>
</template>

<style scoped>
.door {
  --modes-height: 3.75rem;

  display: flex;
  flex: 1;
  flex-direction: column;
  gap: var(--gap-small);
}

.modes {
  position: sticky;
  inset-block-end: 0;
  display: flex;
  align-items: center;
  block-size: var(--modes-height);
  background: var(--ground);
}

.modes .button {
  flex: 1;
  border-width: 3px 0 0;
  border-color: var(--line);
  border-radius: 0;
}

.modes [aria-pressed="true"] {
  border-color: var(--accent);
}
</style>
