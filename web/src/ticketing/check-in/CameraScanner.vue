<script setup lang="ts">
/** Shows the camera image and emits scanned codes. The camera pauses while the tab is hidden. */
import { onMounted, onScopeDispose, ref, useTemplateRef, watch } from "vue";
import { t } from "@/kit/language";
import { createDetector } from "@/ticketing/check-in/camera";

const { isTorchOn = false } = defineProps<{ isTorchOn?: boolean }>();
const emit = defineEmits<{ read: [text: string]; started: [hasTorch: boolean] }>();

const SCAN_INTERVAL_MS = 200;
/** How long a code must be out of view before it is reported again. */
const RESCAN_AFTER_MS = 2_000;
const picture = useTemplateRef("picture");
const isCameraUnavailable = ref(false);
const detector = createDetector();
let stream: MediaStream | undefined;
let isDisposed = false;
let lastScan = { text: "", seenAt: 0 };

async function start(): Promise<void> {
  if (document.hidden || stream?.getTracks().every((track) => track.readyState === "live")) return;
  try {
    const newStream = await navigator.mediaDevices.getUserMedia({
      video: { facingMode: "environment" },
    });
    stop();
    stream = newStream;
    isCameraUnavailable.value = false;
  } catch {
    isCameraUnavailable.value = true;
    return;
  }
  if (isDisposed || !picture.value) return stop();
  picture.value.srcObject = stream;
  await picture.value.play().catch(() => undefined);
  emit("started", hasTorch());
  applyTorch();
}

function hasTorch(): boolean {
  const capabilities = stream?.getVideoTracks()[0]?.getCapabilities?.() ?? {};
  return "torch" in capabilities && Boolean(capabilities.torch);
}

function applyTorch(): void {
  if (!hasTorch()) return;
  const advanced = [{ torch: isTorchOn } as MediaTrackConstraintSet];
  const [track] = stream?.getVideoTracks() ?? [];
  track?.applyConstraints({ advanced }).catch(() => undefined);
}

function stop(): void {
  for (const track of stream?.getTracks() ?? []) track.stop();
  stream = undefined;
}

async function scanFrame(): Promise<void> {
  if (!picture.value?.videoWidth || document.hidden) return;
  const [code] = await (await detector).detect(picture.value).catch(() => []);
  if (!code) return;
  const isNew = code.rawValue !== lastScan.text || Date.now() - lastScan.seenAt > RESCAN_AFTER_MS;
  lastScan = { text: code.rawValue, seenAt: Date.now() };
  if (isNew) emit("read", code.rawValue);
}

function syncCamera(): void {
  // Restart the stream when the tab becomes visible, because phones stop it in the background.
  if (document.hidden) stop();
  else void start();
}

let permission: PermissionStatus | undefined;
onMounted(async () => {
  await start();
  permission = await navigator.permissions?.query({ name: "camera" }).catch(() => undefined);
  if (!isDisposed) permission?.addEventListener("change", syncCamera);
});
watch(() => isTorchOn, applyTorch);
const scanTimer = setInterval(scanFrame, SCAN_INTERVAL_MS);
document.addEventListener("visibilitychange", syncCamera);
onScopeDispose(() => {
  isDisposed = true;
  clearInterval(scanTimer);
  document.removeEventListener("visibilitychange", syncCamera);
  permission?.removeEventListener("change", syncCamera);
  stop();
});
</script>

<template>
  <p v-if="isCameraUnavailable" class="notice bad" role="alert">{{ t("ticketing.noCamera") }}</p>
  <video
    v-show="!isCameraUnavailable"
    ref="picture"
    muted
    playsinline
    :aria-label="t('ticketing.camera')"
  />
</template>

<style scoped>
video {
  inline-size: 100%;
  max-block-size: 50dvh;
  border-radius: var(--radius-large);
  background: var(--sunken);
  object-fit: cover;
}
</style>
