<script setup lang="ts">
/** The scanning screen. All controls are in the lower half, within reach of a thumb. */
import { computed, ref, shallowRef, useTemplateRef } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import CameraScanner from "@/ticketing/check-in/CameraScanner.vue";
import { useKeyboardWedge } from "@/ticketing/check-in/keyboardWedge";
import { parseShortCode, parseTicketCode } from "@/ticketing/check-in/ticketCode";
import BarredNotice from "@/ticketing/scanner/BarredNotice.vue";
import GuestRemarks from "@/ticketing/scanner/GuestRemarks.vue";
import NameSearch from "@/ticketing/scanner/NameSearch.vue";
import OrderList from "@/ticketing/scanner/OrderList.vue";
import OverrideForm from "@/ticketing/scanner/OverrideForm.vue";
import type { Direction, Ticket } from "@/ticketing/scanner/protocol";
import RedeemButtons from "@/ticketing/scanner/RedeemButtons.vue";
import RedeemMode from "@/ticketing/scanner/RedeemMode.vue";
import { isOverridable } from "@/ticketing/scanner/rules";
import type { ScanRequest } from "@/ticketing/scanner/scanning";
import type { Device } from "@/ticketing/scanner/store";
import { findOrder } from "@/ticketing/scanner/tickets";
import { useScans } from "@/ticketing/scanner/useScans";
import VerdictScreen from "@/ticketing/scanner/VerdictScreen.vue";

type Dialog =
  | { kind: "search" }
  | { kind: "order"; tickets: Ticket[]; text?: string }
  | { kind: "override"; request: ScanRequest };

const { device } = defineProps<{ device: Device; isPaused: boolean }>();
const emit = defineEmits<{ scanned: []; queued: [] }>();

const hasCamera = "mediaDevices" in navigator;
const isCameraOn = ref(false);
const hasTorch = ref(false);
const isTorchOn = ref(false);
const action = ref<Direction>("in");
const addOnId = ref("");
const typedText = ref("");
const dialog = shallowRef<Dialog>();
const { current, history, undoable, scan, redeemAddOn, undo, addWalkIns, close } = useScans(
  () => device.config,
  () => emit("scanned"),
);
const isLead = computed(() => device.config.device.kind === "lead");
const outcome = computed(() => current.value?.outcome);
const leadName = ref("");
const canOverride = computed(
  () => isLead.value && outcome.value && isOverridable(outcome.value.verdict),
);
// An old code must not give access to the other tickets of its order.
const canShowOrder = computed(
  () => (outcome.value?.orderSize ?? 1) > 1 && outcome.value?.verdict !== "replaced",
);

function read(text: string): void {
  if (text.trim() && !dialog.value) submit({ action: action.value, text });
}

function submit(...requests: ScanRequest[]): void {
  if (!addOnId.value) return void scan(...requests);
  for (const request of requests) void redeemAddOn(request, addOnId.value);
}

function submitTypedText(): void {
  read(typedText.value);
  typedText.value = "";
}

function scanAll(tickets: Ticket[], text?: string): void {
  dialog.value = undefined;
  submit(...tickets.map((ticket) => ({ action: action.value, ticket, text })));
}

async function showOrder(): Promise<void> {
  const { request, ticket } = outcome.value ?? {};
  if (!ticket) return;
  const text = parseShortCode(request?.text ?? "") ?? parseTicketCode(request?.text ?? "")?.text;
  dialog.value = { kind: "order", tickets: await findOrder(device, ticket, text), text };
}

function override(request: ScanRequest): void {
  dialog.value = undefined;
  leadName.value = request.overrideBy ?? "";
  void scan(request);
}

async function undoAndUpload(): Promise<void> {
  await undo();
  emit("queued");
}

useKeyboardWedge(useTemplateRef("field"));
</script>

<template>
  <div class="screen">
    <BarredNotice v-if="device.barredTickets" :tickets="device.barredTickets" />
    <div class="view">
      <CameraScanner
        v-if="isCameraOn && !isPaused"
        :is-torch-on="isTorchOn"
        @read="read"
        @started="hasTorch = $event"
      />
      <ul v-if="history.length" class="small" :aria-label="t('scanner.history')">
        <li v-for="(result, index) in history" :key="index" :class="['row', 'small', result.tone]">
          <AppIcon :name="result.icon" />
          <span>{{
            [result.title, result.subject, result.reason].filter(Boolean).join(" · ")
          }}</span>
        </li>
      </ul>
    </div>
    <form class="controls" novalidate @submit.prevent="submitTypedText">
      <input
        ref="field"
        v-model="typedText"
        :aria-label="t('ticketing.codeField')"
        :placeholder="t('ticketing.codeField')"
        autocomplete="off"
        autocapitalize="characters"
        autocorrect="off"
        spellcheck="false"
        enterkeyhint="go"
      />
    </form>
    <div class="controls" role="group" :aria-label="t('scanner.mode')">
      <button
        v-for="direction in ['in', 'out'] as const"
        :key="direction"
        type="button"
        :class="['button', { main: !addOnId && action === direction }]"
        :aria-pressed="!addOnId && action === direction"
        @click="[action, addOnId] = [direction, '']"
      >
        {{ t(`scanner.mode.${direction}`) }}
      </button>
      <RedeemMode v-if="device.config.addOns" v-model="addOnId" :add-ons="device.config.addOns" />
    </div>
    <div class="controls">
      <button
        type="button"
        class="button"
        :aria-label="t('scanner.removeWalkIn')"
        @click="addWalkIns(-1)"
      >
        <AppIcon name="minus" />
      </button>
      <p class="walk-ins strong" aria-live="polite">
        {{ t("scanner.walkIns", { count: device.walkIns }) }}
      </p>
      <button
        type="button"
        class="button"
        :aria-label="t('scanner.addWalkIn')"
        @click="addWalkIns(1)"
      >
        <AppIcon name="plus" />
      </button>
    </div>
    <div class="controls">
      <button type="button" class="button" :disabled="!undoable.length" @click="undoAndUpload">
        {{ t("scanner.undoLast") }}
      </button>
      <button v-if="isLead" type="button" class="button" @click="dialog = { kind: 'search' }">
        {{ t("scanner.dialog.search") }}
      </button>
    </div>
    <div v-if="hasCamera" class="controls">
      <button
        type="button"
        :class="['button', { main: !isCameraOn }]"
        @click="isCameraOn = !isCameraOn"
      >
        {{ isCameraOn ? t("ticketing.cameraOff") : t("ticketing.cameraOn") }}
      </button>
      <button
        v-if="isCameraOn && hasTorch"
        type="button"
        class="button"
        :aria-pressed="isTorchOn"
        @click="isTorchOn = !isTorchOn"
      >
        {{ t("scanner.torch") }}
      </button>
    </div>

    <VerdictScreen v-if="current" :result="current.result" @close="close">
      <GuestRemarks :ticket="outcome?.ticket" class="remarks" />
      <RedeemButtons
        v-if="outcome"
        :config="device.config"
        :outcome
        @redeem="redeemAddOn(outcome.request, $event)"
      />
      <slot :outcome :close />
      <button v-if="canShowOrder" type="button" class="button" @click="showOrder">
        {{ t("scanner.showOrder", { count: outcome?.orderSize ?? 0 }) }}
      </button>
      <button
        v-if="canOverride && outcome"
        type="button"
        class="button"
        @click="dialog = { kind: 'override', request: outcome.request }"
      >
        {{ t("scanner.dialog.override") }}
      </button>
      <button v-if="undoable.length" type="button" class="button" @click="undoAndUpload">
        {{ t("scanner.undo") }}
      </button>
    </VerdictScreen>

    <ModalDialog
      :model-value="dialog !== undefined"
      :title="t(`scanner.dialog.${dialog?.kind ?? 'search'}`)"
      @update:model-value="dialog = undefined"
    >
      <NameSearch
        v-if="dialog?.kind === 'search'"
        :config="device.config"
        :action="addOnId ? 'redeem' : action"
        @select="scanAll"
      />
      <template v-else-if="dialog?.kind === 'order'">
        <p v-if="dialog.tickets.length === 1" class="notice">{{ t("scanner.orderOffline") }}</p>
        <OrderList
          v-else
          :config="device.config"
          :tickets="dialog.tickets"
          :action
          @select="scanAll($event, dialog.text)"
        />
      </template>
      <OverrideForm
        v-else-if="dialog"
        :previous-name="leadName"
        @confirm="override({ ...dialog.request, ...$event })"
      />
    </ModalDialog>
  </div>
</template>

<style scoped>
.screen,
.view {
  display: flex;
  flex: 1;
  flex-direction: column;
  gap: var(--gap-small);
}

.view :deep(video) {
  max-block-size: 28dvh;
}

li.row {
  flex-wrap: nowrap;
}

li span {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
}

li.good {
  color: var(--good);
}

li.warn {
  color: var(--warn);
}

li.bad {
  color: var(--bad);
}

.controls {
  display: flex;
  align-items: center;
  gap: var(--gap-small);
}

.controls > * {
  flex: 1;
  line-height: 1.15;
}

.controls .main[aria-pressed="true"] {
  color: var(--on-lamp);
}

.remarks {
  text-align: center;
}

.walk-ins {
  flex: 2;
  text-align: center;
}
</style>
