<script setup lang="ts">
/** Turns Web Push notifications on or off for this device. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { deviceState, enableWebPush, disableWebPush } from "@/notifications/webPush";

const key = ["device"];
const cache = useQueryCache();
const { data: state } = useQuery({ key, query: deviceState, staleTime: 0 });
const { mutate: toggle, isLoading } = useMutation({
  mutation: () => (state.value === "on" ? disableWebPush() : enableWebPush()),
  onSuccess: (newState) => cache.setQueryData(key, newState),
  onError: () => showToast(t("notifications.deviceFailed"), "bad"),
});
</script>

<template>
  <div class="stack small">
    <p v-if="state === 'denied'" class="notice">{{ t("notifications.deviceDenied") }}</p>
    <p v-else-if="state === 'impossible'" class="notice">
      {{ t("notifications.deviceUnsupported") }}
    </p>
    <template v-else>
      <p>{{ t(state === "on" ? "notifications.deviceOn" : "notifications.deviceOff") }}</p>
      <p>
        <button
          type="button"
          class="button"
          :aria-disabled="isLoading"
          @click="isLoading || toggle()"
        >
          {{ t(state === "on" ? "notifications.disablePush" : "notifications.enablePush") }}
        </button>
      </p>
    </template>
  </div>
</template>
