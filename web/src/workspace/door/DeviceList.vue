<script setup lang="ts">
/** The phones that scan tickets for an event. They can be paired and revoked. */
import { useMutation } from "@pinia/colada";
import { ref } from "vue";
import { body, ticketing } from "@/api/client";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { organizerId } from "@/teams/acting";
import AddedBy from "@/workspace/door/AddedBy.vue";
import DevicePairing from "@/workspace/door/DevicePairing.vue";
import { errorText } from "@/workspace/door/errors";
import { useLive, useRefresh, type Device, type DoorRules } from "@/workspace/door/queries";
import { formatVenueTime } from "@/workspace/door/times";
import StatusBadge from "@/workspace/StatusBadge.vue";

const { eventId, timeZone, rules, isCreator } = defineProps<{
  eventId: string;
  timeZone: string;
  rules: DoorRules;
  isCreator: boolean;
}>();

const live = useLive(eventId);
const isPairing = ref(false);
const deviceToRevoke = ref<Device>();
const { mutate: revoke } = useMutation({
  mutation: ({ id }: Device) => {
    deviceToRevoke.value = undefined;
    const params = { path: { event_id: eventId, device_id: id } };
    return body(ticketing.DELETE("/events/{event_id}/door/devices/{device_id}", { params }));
  },
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: useRefresh(),
});

function describe(device: Device): string {
  const { lastSeenAt, unsentScans } = device;
  const parts = [
    t(`door.kind.${device.kind}`),
    device.canSell && t("till.title"),
    rules.gates.find(({ id }) => id === device.gateId)?.name,
    lastSeenAt && t("door.lastSeen", { time: formatVenueTime(lastSeenAt, timeZone) }),
    unsentScans && t("door.unsent", { count: unsentScans }),
  ];
  return parts.filter(Boolean).join(" · ");
}
</script>

<template>
  <QueryResult v-slot="{ data }" :query="live">
    <div class="row apart">
      <p class="quiet">{{ t("door.devicesHint") }}</p>
      <button type="button" class="button main" @click="isPairing = true">
        {{ t("door.pair") }}
      </button>
    </div>
    <ul>
      <li v-for="device in data.devices" :key="device.id" class="row apart">
        <div class="details">
          <p class="strong">{{ device.name }}</p>
          <p class="quiet small">{{ describe(device) }}</p>
          <AddedBy
            v-if="device.addedBy || device.organizationId !== organizerId"
            :user-id="device.addedBy ?? device.organizationId"
          />
          <StatusBadge v-if="device.isSilent" tone="bad">{{ t("door.status.silent") }}</StatusBadge>
          <StatusBadge v-else :tone="device.status === 'active' ? 'good' : 'neutral'">
            {{ t(`door.status.${device.status}`) }}
          </StatusBadge>
        </div>
        <button
          v-if="device.status !== 'revoked' && (isCreator || device.organizationId === organizerId)"
          type="button"
          class="button plain"
          @click="deviceToRevoke = device"
        >
          {{ t("door.revoke") }} <span class="unseen">{{ device.name }}</span>
        </button>
      </li>
    </ul>
    <ModalDialog v-model="isPairing" :title="t('door.pair')">
      <DevicePairing
        :event-id="eventId"
        :time-zone="timeZone"
        :rules="rules"
        :devices="data.devices"
        :is-creator="isCreator"
        @paired="isPairing = false"
      />
    </ModalDialog>
    <ModalDialog
      :model-value="Boolean(deviceToRevoke)"
      :title="t('door.revokeDevice', { name: deviceToRevoke?.name ?? '' })"
      @update:model-value="deviceToRevoke = undefined"
    >
      <p>{{ t("door.revokeDeviceHint") }}</p>
      <p v-if="deviceToRevoke">
        <button type="button" class="button danger" @click="revoke(deviceToRevoke)">
          {{ t("door.revoke") }}
        </button>
      </p>
    </ModalDialog>
  </QueryResult>
</template>

<style scoped>
li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.details {
  flex: 1 1 8rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
