<script setup lang="ts">
/** What the camera sees, and the codes in it; it comes back after the page was away. */
import { onMounted, onScopeDispose, ref, useTemplateRef } from "vue";
import { t } from "@/kit/language";
import { detector } from "@/ticketing/door/camera";

const emit = defineEmits<{ read: [text: string] }>();

const LOOK_MS = 200;
/** How long a code has to be out of sight before it counts as shown again. */
const AWAY_MS = 2_000;
const picture = useTemplateRef("picture");
const isRefused = ref(false);
const codes = detector();
let stream: MediaStream | undefined;
let isLeft = false;
let last = { text: "", seenAt: 0 };

async function start(): Promise<void> {
  if (document.hidden || stream?.getTracks().every((track) => track.readyState === "live")) return;
  try {
    const found = await navigator.mediaDevices.getUserMedia({
      video: { facingMode: "environment" },
    });
    stop();
    stream = found;
    isRefused.value = false;
  } catch {
    isRefused.value = true;
    return;
  }
  if (isLeft || !picture.value) return stop();
  picture.value.srcObject = stream;
  await picture.value.play().catch(() => undefined);
}

function stop(): void {
  for (const track of stream?.getTracks() ?? []) track.stop();
  stream = undefined;
}

async function look(): Promise<void> {
  if (!picture.value?.videoWidth || document.hidden) return;
  const [found] = await (await codes).detect(picture.value).catch(() => []);
  if (!found) return;
  const isNew = found.rawValue !== last.text || Date.now() - last.seenAt > AWAY_MS;
  last = { text: found.rawValue, seenAt: Date.now() };
  if (isNew) emit("read", found.rawValue);
}

function turn(): void {
  // A hidden page need not film, and phones end the film by themselves.
  if (document.hidden) stop();
  else void start();
}

let permission: PermissionStatus | undefined;
onMounted(async () => {
  await start();
  permission = await navigator.permissions.query({ name: "camera" }).catch(() => undefined);
  if (!isLeft) permission?.addEventListener("change", turn);
});
const looking = setInterval(look, LOOK_MS);
document.addEventListener("visibilitychange", turn);
onScopeDispose(() => {
  isLeft = true;
  clearInterval(looking);
  document.removeEventListener("visibilitychange", turn);
  permission?.removeEventListener("change", turn);
  stop();
});
</script>

<template>
  <p v-if="isRefused" class="notice bad" role="alert">{{ t("ticketing.noCamera") }}</p>
  <video v-show="!isRefused" ref="picture" muted playsinline :aria-label="t('ticketing.camera')" />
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
