<script setup lang="ts">
/**
 * Renders a text as a QR code, with an optional code to type below it.
 *
 * The QR code is a bitmap that includes its white border. Forced dark modes recolor backgrounds and
 * SVG shapes, and some ignore `color-scheme`, but they leave large images alone.
 */
import encodeQR from "qr";
import { computed } from "vue";
import { t } from "@/kit/language";

const {
  content,
  label,
  shortCode = undefined,
} = defineProps<{ content: string; label: string; shortCode?: string | null }>();

const source = computed(() => {
  const gif = encodeQR(content, "gif", { ecc: "medium", border: 4, scale: 4 });
  const bytes = Array.from(gif, (byte) => String.fromCharCode(byte)).join("");
  return `data:image/gif;base64,${btoa(bytes)}`;
});
</script>

<template>
  <div>
    <img :src="source" :alt="label" />
    <p v-if="shortCode" class="strong">
      <span class="unseen">{{ t("ticketing.shortCode") }}&nbsp;</span>
      <span translate="no" dir="ltr">{{ shortCode }}</span>
    </p>
  </div>
</template>

<style scoped>
div {
  container-type: inline-size;
  inline-size: 100%;
}

img {
  display: block;
  inline-size: min(100%, 100dvh - 22rem);
  min-inline-size: min(100%, 14rem);
  aspect-ratio: 1;
  margin-inline: auto;
  image-rendering: pixelated;
  color-scheme: only light;
  forced-color-adjust: none;
}

p {
  font-family: ui-monospace, monospace;
  font-size: min(1.5rem, 11cqi);
  text-align: center;
  white-space: nowrap;
}
</style>
