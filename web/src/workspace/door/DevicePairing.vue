<script setup lang="ts">
/** Creates a device and shows its single-use pairing code until the phone has scanned it. */
import { useMutation } from "@pinia/colada";
import { computed, reactive, watch } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import TicketCode from "@/ticketing/tickets/TicketCode.vue";
import { errorText } from "@/workspace/door/errors";
import { eventParams, useRefresh, type Device, type DoorRules } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";

const { eventId, timeZone, rules, devices } = defineProps<{
  eventId: string;
  timeZone: string;
  rules: DoorRules;
  devices: Device[];
  isCreator: boolean;
}>();
const emit = defineEmits<{ paired: [] }>();

const KINDS = ["scanner", "lead"] as const;

const draft = reactive({
  name: "",
  kind: "scanner" as Device["kind"],
  gateId: rules.gates[0]?.id ?? "",
  canSell: false,
});
const {
  mutate,
  data: pairing,
  error,
  isLoading,
} = useMutation({
  mutation: () =>
    body(
      ticketing.POST("/events/{event_id}/door/devices", {
        params: eventParams(eventId),
        // A server of the previous release rejects the field.
        body: { ...draft, canSell: draft.canSell || undefined },
      }),
    ),
  onSettled: useRefresh(),
});
const status = computed(() => devices.find(({ id }) => id === pairing.value?.device.id)?.status);
watch(status, () => {
  if (status.value !== "active") return;
  showToast(t("door.paired", { name: draft.name }));
  emit("paired");
});
</script>

<template>
  <div v-if="pairing && status !== 'expired'" class="stack">
    <TicketCode :content="pairing.pairingUrl" :label="t('door.pairingCode')" />
    <p role="status">
      {{ t("door.pairingHint", { time: formatVenueTime(pairing.pairingExpiresAt, timeZone) }) }}
    </p>
    <FormField v-slot="{ bind }" :label="t('door.pairingLink')">
      <input v-bind="bind" :value="pairing.pairingUrl" readonly />
    </FormField>
  </div>
  <form v-else class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-slot="{ bind }" :label="t('door.deviceName')">
      <input v-model.trim="draft.name" v-bind="bind" maxlength="60" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('door.gate')">
      <select v-model="draft.gateId" v-bind="bind">
        <option v-for="gate in rules.gates" :key="gate.id" :value="gate.id">{{ gate.name }}</option>
      </select>
    </FormField>
    <FormField v-slot="{ bind }" :label="t('door.kind')" :hint="t('door.kindHint')">
      <select v-model="draft.kind" v-bind="bind">
        <option v-for="kind in KINDS" :key="kind" :value="kind">
          {{ t(`door.kind.${kind}`) }}
        </option>
      </select>
    </FormField>
    <div v-if="isCreator" class="stack small">
      <label class="row small strong">
        <input v-model="draft.canSell" type="checkbox" aria-describedby="can-sell-hint" />
        {{ t("boxOffice.canSell") }}
      </label>
      <p id="can-sell-hint" class="quiet small">{{ t("boxOffice.canSellHint") }}</p>
    </div>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("door.showCode") }}</button>
    </p>
  </form>
</template>
