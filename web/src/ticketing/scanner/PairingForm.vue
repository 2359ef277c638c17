<script setup lang="ts">
/**
 * Pairs the device with a code from a link, the camera or the clipboard.
 *
 * A link needs a tap, because it may have opened in the browser instead of the installed app, and
 * its code works only once.
 */
import { ref } from "vue";
import { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import CameraScanner from "@/ticketing/check-in/CameraScanner.vue";
import { pair, parsePairingCode } from "@/ticketing/scanner/device";
import { StorageError } from "@/ticketing/scanner/store";

const { linkCode } = defineProps<{ linkCode: string; canCancel: boolean }>();
const emit = defineEmits<{ paired: []; cancel: [] }>();

const hasCamera = "mediaDevices" in navigator;
const isCameraOn = ref(false);
const text = ref(linkCode);
const error = ref("");
const isPairing = ref(false);

async function submit(link: string): Promise<void> {
  if (isPairing.value) return;
  const code = parsePairingCode(link);
  error.value = code ? "" : t("scanner.notPairingLink");
  if (!code) return;
  isPairing.value = true;
  try {
    await pair(code);
    emit("paired");
  } catch (cause) {
    error.value = describeError(cause);
    isPairing.value = false;
  }
}

function describeError(cause: unknown): string {
  if (cause instanceof StorageError) return t("scanner.storageFull");
  const isRejected = cause instanceof ApiError && !cause.isTransient;
  return t(isRejected ? "scanner.pairingRejected" : "scanner.pairingFailed");
}
</script>

<template>
  <form class="stack" novalidate @submit.prevent="submit(text)">
    <p>{{ linkCode ? t("scanner.confirmPairing") : t("scanner.pairingHint") }}</p>
    <template v-if="!linkCode || error">
      <CameraScanner v-if="isCameraOn" @read="submit" />
      <button v-if="hasCamera" type="button" class="button" @click="isCameraOn = !isCameraOn">
        {{ isCameraOn ? t("ticketing.cameraOff") : t("ticketing.cameraOn") }}
      </button>
      <FormField v-slot="{ bind }" :label="t('scanner.pairingLink')">
        <input v-model="text" v-bind="bind" autocomplete="off" spellcheck="false" />
      </FormField>
    </template>
    <p v-if="error" class="notice bad" role="alert">{{ error }}</p>
    <button class="button main" :aria-disabled="isPairing">{{ t("scanner.pair") }}</button>
    <button v-if="canCancel" type="button" class="button" @click="emit('cancel')">
      {{ t("scanner.backToScanning") }}
    </button>
  </form>
</template>
