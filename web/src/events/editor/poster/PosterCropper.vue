<script setup lang="ts">
/** Crops an image to the poster's aspect ratio by dragging, with buttons or with the keyboard. */
import { onMounted, ref, useTemplateRef, watch } from "vue";
import { adjustCrop, cropRect, POSTER, type Crop } from "@/events/editor/poster/crop";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { picture } = defineProps<{ picture: ImageBitmap }>();
const emit = defineEmits<{ cut: [poster: Blob] }>();

const STEP = 0.1;
const ZOOM_FACTOR = 1.2;
const QUALITY = 0.9;
const STEPS = {
  ArrowLeft: [-STEP, 0, 1],
  ArrowRight: [STEP, 0, 1],
  ArrowUp: [0, -STEP, 1],
  ArrowDown: [0, STEP, 1],
  "+": [0, 0, ZOOM_FACTOR],
  "-": [0, 0, 1 / ZOOM_FACTOR],
} as const;
const ARROWS = { ArrowLeft: "←", ArrowRight: "→", ArrowUp: "↑", ArrowDown: "↓" };

const canvas = useTemplateRef<HTMLCanvasElement>("canvas");
const crop = ref<Crop>({ zoom: 1, x: 0.5, y: 0.5 });

function draw(): void {
  const context = canvas.value?.getContext("2d");
  if (!context) return;
  const { left, top, width, height } = cropRect(picture, crop.value);
  // JPEG has no transparency.
  context.fillStyle = "white";
  context.fillRect(0, 0, POSTER.width, POSTER.height);
  context.drawImage(picture, left, top, width, height, 0, 0, POSTER.width, POSTER.height);
}

function isStep(name: string): name is keyof typeof STEPS {
  return name in STEPS;
}

function step(name: string): boolean {
  if (!isStep(name)) return false;
  const [right, down, zoomFactor] = STEPS[name];
  crop.value = adjustCrop(picture, crop.value, right, down, zoomFactor);
  return true;
}

function drag({ buttons, movementX, movementY }: PointerEvent): void {
  const { clientWidth = 1, clientHeight = 1 } = canvas.value ?? {};
  if (!buttons) return;
  crop.value = adjustCrop(picture, crop.value, -movementX / clientWidth, -movementY / clientHeight);
}

function confirmCrop(): void {
  canvas.value?.toBlob((poster) => poster && emit("cut", poster), "image/jpeg", QUALITY);
}

onMounted(draw);
watch(crop, draw);
</script>

<template>
  <div class="stack">
    <canvas
      ref="canvas"
      :width="POSTER.width"
      :height="POSTER.height"
      tabindex="0"
      role="img"
      :aria-label="t('editor.cropKeys')"
      @keydown="step($event.key) && $event.preventDefault()"
      @pointerdown="canvas?.setPointerCapture($event.pointerId)"
      @pointermove="drag"
    />
    <p class="row small tools">
      <button
        v-for="(_, name) in STEPS"
        :key="name"
        type="button"
        class="button"
        :aria-label="t(`editor.crop.${name}`)"
        @click="step(name)"
      >
        <AppIcon v-if="name === '+' || name === '-'" :name="name === '+' ? 'plus' : 'minus'" />
        <span v-else aria-hidden="true">{{ ARROWS[name] }}</span>
      </button>
    </p>
    <button type="button" class="button main" @click="confirmCrop">
      {{ t("editor.cropDone") }}
    </button>
  </div>
</template>

<style scoped>
canvas {
  inline-size: auto;
  block-size: min(50dvh, 25rem);
  aspect-ratio: 4 / 5;
  margin-inline: auto;
  border-radius: var(--radius);
  cursor: move;
  touch-action: none;
}

.tools {
  justify-content: center;
}

.tools .button {
  inline-size: 2.75rem;
  padding: 0;
}
</style>
