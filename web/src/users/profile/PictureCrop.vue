<script setup lang="ts">
/** Crops an image to a square by dragging, with buttons or with the arrow keys. */
import { computed, reactive, ref, useTemplateRef, watch, watchPostEffect } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";

const { picture, isSaving } = defineProps<{ picture: ImageBitmap; isSaving: boolean }>();
const emit = defineEmits<{ cut: [content: Blob]; cancel: [] }>();

const SIZE = 640;
const STEP = 0.05;
const MAX_ZOOM = 4;
const MOVES = {
  left: { x: -STEP, y: 0 },
  up: { x: 0, y: -STEP },
  down: { x: 0, y: STEP },
  right: { x: STEP, y: 0 },
};

const isOpen = ref(true);
const canvas = useTemplateRef("canvas");
const zoom = ref(1);
const center = reactive({ x: 0.5, y: 0.5 });
const side = computed(() => Math.min(picture.width, picture.height) / zoom.value);

/** Moves the crop square by fractions of its side length, keeping it inside the image. */
function move({ x, y }: { x: number; y: number }): void {
  center.x = clampCenter(center.x + (x * side.value) / picture.width, side.value / picture.width);
  center.y = clampCenter(center.y + (y * side.value) / picture.height, side.value / picture.height);
}

function clampCenter(position: number, length: number): number {
  return Math.min(Math.max(position, length / 2), 1 - length / 2);
}

function zoomBy(factor: number): void {
  zoom.value = Math.min(Math.max(zoom.value * factor, 1), MAX_ZOOM);
  move({ x: 0, y: 0 });
}

function onKeydown(event: KeyboardEvent): void {
  const direction = event.key.replace("Arrow", "").toLowerCase();
  if (!(direction in MOVES)) return;
  event.preventDefault();
  move(MOVES[direction as keyof typeof MOVES]);
}

function drag({ buttons, movementX, movementY, currentTarget }: PointerEvent): void {
  const displayWidth = (currentTarget as HTMLElement).clientWidth;
  if (buttons) move({ x: -movementX / displayWidth, y: -movementY / displayWidth });
}

function confirmCrop(): void {
  canvas.value?.toBlob((content) => content && emit("cut", content), "image/jpeg", 0.9);
}

watchPostEffect(() => {
  const left = center.x * picture.width - side.value / 2;
  const top = center.y * picture.height - side.value / 2;
  const context = canvas.value?.getContext("2d");
  context?.drawImage(picture, left, top, side.value, side.value, 0, 0, SIZE, SIZE);
});
watch(isOpen, () => emit("cancel"));
</script>

<template>
  <ModalDialog v-model="isOpen" :title="t('users.crop')">
    <p id="crop-how" class="quiet small">{{ t("users.cropHint") }}</p>
    <canvas
      ref="canvas"
      :width="SIZE"
      :height="SIZE"
      tabindex="0"
      role="img"
      :aria-label="t('users.cropPreview')"
      aria-describedby="crop-how"
      @keydown="onKeydown"
      @pointerdown="($event.currentTarget as HTMLElement).setPointerCapture($event.pointerId)"
      @pointermove="drag"
    />
    <div class="row small tools">
      <button
        v-for="(offset, direction) in MOVES"
        :key="direction"
        type="button"
        class="button"
        :aria-label="t(`users.crop.${direction}`)"
        @click="move(offset)"
      >
        <AppIcon name="back" :class="direction" />
      </button>
      <button type="button" class="button" :aria-label="t('users.zoomOut')" @click="zoomBy(0.8)">
        <AppIcon name="minus" />
      </button>
      <button type="button" class="button" :aria-label="t('users.zoomIn')" @click="zoomBy(1.25)">
        <AppIcon name="plus" />
      </button>
    </div>
    <p class="row">
      <button type="button" class="button main" :aria-disabled="isSaving" @click="confirmCrop">
        {{ t("users.save") }}
      </button>
    </p>
  </ModalDialog>
</template>

<style scoped>
canvas {
  inline-size: min(100%, 20rem);
  margin-inline: auto;
  border-radius: 50%;
  touch-action: none;
  cursor: grab;
}

.tools {
  justify-content: center;
}

.tools .button {
  inline-size: 2.75rem;
  padding: 0;
}

.up {
  rotate: 90deg;
}

.right {
  rotate: 180deg;
}

.down {
  rotate: -90deg;
}
</style>
