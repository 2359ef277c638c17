<script setup lang="ts">
/** The door scanner. It needs no account, and works without a network once it is paired. */
import { computed, ref, watch } from "vue";
import { onBeforeRouteLeave, useRoute, useRouter } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { markDoorDevice, registerWorker } from "@/site/offline";
import TillStatus from "@/ticketing/box-office/TillStatus.vue";
import { useTill } from "@/ticketing/box-office/useTill";
import DoorScreen from "@/ticketing/scanner/DoorScreen.vue";
import { enableSound } from "@/ticketing/scanner/feedback";
import PairingForm from "@/ticketing/scanner/PairingForm.vue";
import ScannerStatus from "@/ticketing/scanner/ScannerStatus.vue";
import { useScanner } from "@/ticketing/scanner/useScanner";
import { useWakeLock } from "@/ticketing/wakeLock";

const route = useRoute();
const router = useRouter();
const { state, connection, refresh, syncNow } = useScanner();
const { snapshot, onChange: afterTillChange } = useTill(() => state.value);
const linkCode = ref("");
const isPairingAgain = ref(false);
const isAppCached = ref(false);
const isActive = computed(() => ["ready", "downloading"].includes(state.value?.status ?? ""));
const isPairing = computed(() => isPairingAgain.value || !isActive.value);

async function cacheApp(): Promise<void> {
  await registerWorker();
  isAppCached.value = Boolean(await navigator.serviceWorker?.ready);
}

function closePairing(): void {
  linkCode.value = "";
  isPairingAgain.value = false;
}

async function onPaired(): Promise<void> {
  await refresh();
  closePairing();
  void syncNow();
  markDoorDevice();
  // Ask the browser not to evict unsent scans when the disk fills up.
  void navigator.storage?.persist?.().catch(() => undefined);
}

watch(
  () => route.hash,
  (hash) => {
    if (!hash) return;
    linkCode.value = hash.slice(1);
    isPairingAgain.value = true;
    // Remove the secret from the address bar and the history.
    void router.replace({ hash: "" });
  },
  { immediate: true },
);
// An interrupted installation of the service worker starts again when the connection returns.
watch(connection, () => isAppCached.value || cacheApp().catch(() => undefined), {
  immediate: true,
});
useWakeLock(() => isActive.value);
// Only this page uploads the box office's entries.
onBeforeRouteLeave(() => {
  const count = snapshot.value?.unsentEntries;
  return !count || confirm(t("till.leave", { count }));
});
</script>

<template>
  <div class="scanner night" @click.capture="enableSound" @keydown.enter.capture="enableSound">
    <div class="column" :aria-busy="state === undefined">
      <PageTitle :title="t('scanner.title')" :unseen="!isPairing" />
      <ScannerStatus v-if="state" :state :connection :is-app-cached="isAppCached">
        <TillStatus v-if="snapshot" :snapshot />
      </ScannerStatus>
      <p v-if="connection === 'storage-error'" class="notice bad" role="alert">
        {{ t("scanner.storageFull") }}
      </p>
      <template v-if="state !== undefined">
        <PairingForm
          v-if="isPairing"
          :key="linkCode"
          :link-code="linkCode"
          :can-cancel="isActive"
          @paired="onPaired"
          @cancel="closePairing"
        />
        <DoorScreen
          v-else-if="state?.status === 'ready'"
          :scanner="state"
          :snapshot
          :after-till-change
          @scanned="refresh"
          @queued="syncNow"
        />
        <p v-else class="notice">{{ t("scanner.downloading") }}</p>
      </template>
      <p class="row apart small">
        <RouterLink :to="{ name: 'home' }">{{ t("scanner.leave") }}</RouterLink>
        <button v-if="!isPairing" type="button" class="chip" @click="isPairingAgain = true">
          {{ t("scanner.pairAgain") }}
        </button>
      </p>
    </div>
  </div>
</template>

<style scoped>
.scanner {
  background: var(--ground);
  color: var(--ink);
  touch-action: manipulation;
}

.column {
  display: flex;
  flex-direction: column;
  gap: var(--gap-small);
  max-inline-size: 34rem;
  min-block-size: 100dvh;
  margin-inline: auto;
  padding: 0.75rem;
}

.column > :last-child {
  margin-block-start: auto;
}

.scanner :deep(.button) {
  min-block-size: 3.25rem;
}
</style>
