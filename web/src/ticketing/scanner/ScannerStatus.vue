<script setup lang="ts">
/** Shows the event, gate and minimum age, and how well the device is synchronized. */
import { computed } from "vue";
import { t } from "@/kit/language";
import type { Connection } from "@/ticketing/scanner/sync";
import type { ScannerState } from "@/ticketing/scanner/useScanner";

const { state, connection = undefined } = defineProps<{
  state: ScannerState;
  connection?: Connection;
  isAppCached: boolean;
}>();

const MINUTE_MS = 60_000;
const MAX_CLOCK_ERROR_MINUTES = 5;

const config = computed(() => state.device.config);
const gate = computed(() =>
  config.value.rules.gates.find(({ id }) => id === config.value.device.gateId),
);
const ageMinutes = computed(() =>
  Math.max(0, Math.floor((state.now - (state.device.syncedAt ?? 0)) / MINUTE_MS)),
);
const clockErrorMinutes = computed(() =>
  Math.round(Math.abs(state.device.clock.offset) / MINUTE_MS),
);
</script>

<template>
  <div class="stack small">
    <p class="strong title">{{ config.event.title }} · {{ gate?.name ?? config.device.name }}</p>
    <p class="row small">
      <span v-if="config.event.minimumAge" class="chip strong">
        {{ t("door.minimumAge", { age: config.event.minimumAge }) }}
      </span>
      <template v-if="state.status === 'ready'">
        <span v-if="connection" :class="['chip', { warn: connection !== 'online' }]">
          {{ connection === "offline" ? t("scanner.offline") : t("scanner.online") }}
        </span>
        <span :class="['chip', { warn: ageMinutes > 0 }]">
          {{ t("scanner.dataAge", { minutes: ageMinutes }) }}
        </span>
      </template>
      <span :class="['chip', { warn: state.unsentScans }]">
        {{ t("scanner.unsent", { count: state.unsentScans }) }}
      </span>
      <slot />
    </p>
    <template v-if="state.status === 'ready' || state.status === 'downloading'">
      <p v-if="!isAppCached" class="notice small">{{ t("scanner.notCached") }}</p>
      <p v-if="clockErrorMinutes >= MAX_CLOCK_ERROR_MINUTES" class="notice small">
        {{ t("scanner.wrongClock", { minutes: clockErrorMinutes }) }}
      </p>
    </template>
    <p v-else class="notice bad" role="alert">{{ t(`scanner.stopped.${state.status}`) }}</p>
    <p v-if="connection === 'upload-error'" class="notice bad small">
      {{ t("scanner.uploadError") }}
    </p>
    <p v-if="state.invalidScans" class="notice bad small">
      {{ t("scanner.invalidScans", { count: state.invalidScans }) }}
    </p>
  </div>
</template>

<style scoped>
.title {
  overflow-wrap: anywhere;
}

.warn {
  border-color: var(--warn);
  color: var(--warn);
}
</style>
