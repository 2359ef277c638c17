<script setup lang="ts">
/** The QR code of a link, with downloads for print. */
import { encode, renderSVG } from "uqr";
import { computed } from "vue";
import { t } from "@/kit/language";

const { url } = defineProps<{ url: string }>();

// Level Q survives a torn or weathered poster. ISO/IEC 18004 requires a border of four modules.
const OPTIONS = { ecc: "Q", border: 4 } as const;
const PIXELS_PER_MODULE = 32;

const fileName = computed(() => {
  const { pathname, searchParams } = new URL(url);
  return [pathname.split("/").at(-1), ...searchParams.values(), "qr"].join("-");
});
const files = computed(() => ({
  png: renderPng(),
  svg: `data:image/svg+xml,${encodeURIComponent(renderSVG(url, OPTIONS))}`,
}));

function renderPng(): string {
  const { data, size } = encode(url, OPTIONS);
  const canvas = document.createElement("canvas");
  canvas.width = size * PIXELS_PER_MODULE;
  canvas.height = canvas.width;
  const context = canvas.getContext("2d");
  if (!context) return "";
  context.scale(PIXELS_PER_MODULE, PIXELS_PER_MODULE);
  for (const [y, row] of data.entries()) {
    for (const [x, isDark] of row.entries()) {
      context.fillStyle = isDark ? "black" : "white";
      context.fillRect(x, y, 1, 1);
    }
  }
  return canvas.toDataURL();
}
</script>

<template>
  <div class="row">
    <img :src="files.png || files.svg" :alt="t('share.code')" width="160" height="160" />
    <div class="text stack small">
      <p class="strong" aria-hidden="true">{{ t("share.code") }}</p>
      <p class="quiet">{{ t("share.codeHint") }}</p>
      <p class="row small">
        <template v-for="(href, format) in files" :key="format">
          <a v-if="href" :href="href" :download="`${fileName}.${format}`" class="button">
            {{ t("share.download", { format: format.toUpperCase() }) }}
          </a>
        </template>
      </p>
    </div>
  </div>
</template>

<style scoped>
img {
  border-radius: var(--radius);
}

.text {
  flex: 1 1 14rem;
}
</style>
