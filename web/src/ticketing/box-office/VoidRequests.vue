<script setup lang="ts">
/** Lets a lead decide the voids that cashiers have requested on other devices. */
import { ref, useTemplateRef } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { formatMinor } from "@/ticketing/box-office/amounts";
import type { BoxOfficeState } from "@/ticketing/box-office/api";
import { decideVoid } from "@/ticketing/box-office/sync";
import TextField from "@/ticketing/box-office/TextField.vue";
import { decisionErrorText, describePayment } from "@/ticketing/box-office/texts";
import VoidCard from "@/ticketing/box-office/VoidCard.vue";
import { formatMoment } from "@/ticketing/scanner/results";
import type { Device } from "@/ticketing/scanner/store";

const { device, state, afterChange } = defineProps<{
  device: Device;
  state: BoxOfficeState;
  afterChange: () => Promise<void>;
}>();

const form = useTemplateRef("form");
const isOpen = ref(false);
const isBusy = ref(false);
const name = ref("");
const error = ref("");

async function decide(voidId: string, isApproved: boolean): Promise<void> {
  if (!form.value?.reportValidity()) return;
  isBusy.value = true;
  error.value = "";
  try {
    await decideVoid(device, { voidId, isApproved, decidedBy: name.value });
    showToast(t(isApproved ? "till.void.approved" : "till.void.rejected"));
    isOpen.value = state.pendingVoids.some(({ id }) => id !== voidId);
  } catch (cause) {
    error.value = decisionErrorText(cause);
  }
  await afterChange();
  isBusy.value = false;
}
</script>

<template>
  <button v-if="state.pendingVoids.length" type="button" class="button due" @click="isOpen = true">
    {{ t("till.pendingVoids", { count: state.pendingVoids.length }) }}
  </button>
  <ModalDialog v-model="isOpen" :title="t('till.voidRequests')">
    <form ref="form" @submit.prevent>
      <TextField v-model="name" :label="t('scanner.overrideBy')" :max-length="60" />
    </form>
    <p v-if="error" class="notice bad" role="alert">{{ error }}</p>
    <ul class="stack">
      <VoidCard
        v-for="request in state.pendingVoids"
        :key="request.id"
        :payment="`${formatMinor(request.amount, state)} · ${describePayment(request)}`"
        :origin="
          [request.cashier, request.deviceName, formatMoment(request.at, device.config.event)].join(
            ' · ',
          )
        "
        :reason="request.reason"
        :is-busy
        @decide="decide(request.id, $event)"
      />
    </ul>
  </ModalDialog>
</template>

<style scoped>
.due {
  border-color: var(--warn);
  color: var(--warn);
}
</style>
