<script setup lang="ts">
/** Tints the top of the page with the colours of a loaded, same-origin image. */
import { computed } from "vue";

const SAMPLE_SIZE = 16;

const { image } = defineProps<{ image: HTMLImageElement }>();

const colors = computed(() => {
  const canvas = new OffscreenCanvas(SAMPLE_SIZE, SAMPLE_SIZE);
  const context = canvas.getContext("2d", { willReadFrequently: true });
  if (!context) return {};
  context.drawImage(image, 0, 0, SAMPLE_SIZE, SAMPLE_SIZE);
  const { data } = context.getImageData(0, 0, SAMPLE_SIZE, SAMPLE_SIZE);
  return {
    "--first": mostVivid(data.subarray(0, data.length / 2)),
    "--second": mostVivid(data.subarray(data.length / 2)),
  };
});

/** Rates a colour by its saturation. Yellow rates lower, because it turns brown when darkened. */
function vividness([red = 0, green = 0, blue = 0]: Uint8ClampedArray): number {
  const yellow = Math.max(0, Math.min(red, green) - blue);
  return Math.max(red, green, blue) - Math.min(red, green, blue) - 0.75 * yellow;
}

/** Returns the most vivid of some RGBA pixels as a CSS colour. */
function mostVivid(pixels: Uint8ClampedArray): string {
  let best = pixels.subarray(0, 3);
  for (let offset = 4; offset < pixels.length; offset += 4) {
    const rgb = pixels.subarray(offset, offset + 3);
    if (vividness(rgb) > vividness(best)) best = rgb;
  }
  return `rgb(${best.join(" ")})`;
}
</script>

<template>
  <div class="backdrop" :style="colors" />
</template>

<style scoped>
/* The image supplies only the hues. The fixed lightness keeps text contrast above 4.5:1. */
.backdrop {
  --start: light-dark(
    oklch(from var(--first) 90% min(c, 0.08) h),
    oklch(from var(--first) 33% min(c, 0.12) h)
  );
  --end: light-dark(
    oklch(from var(--second) 92% min(c, 0.06) h),
    oklch(from var(--second) 27% min(c, 0.09) h)
  );

  position: absolute;
  inset: 0 0 auto;
  z-index: -1;
  block-size: min(56rem, 100svh);
  background: linear-gradient(115deg, var(--start) 25%, var(--end) 85%);
  mask-image: linear-gradient(black 40%, transparent);
  animation: appear var(--quick);
}

@keyframes appear {
  from {
    opacity: 0;
  }
}
</style>
