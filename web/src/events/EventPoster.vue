<script setup lang="ts">
/** A responsive event poster. The alt text is empty because the title is shown next to it. */
import { imageUrl, imageSrcset } from "@/kit/pictures";

const {
  url,
  sizes,
  first = false,
} = defineProps<{ url: string; sizes: string; first?: boolean }>();
</script>

<template>
  <img
    :src="imageUrl(url, 640)"
    :srcset="imageSrcset(url)"
    :sizes="sizes"
    alt=""
    width="4"
    height="5"
    :loading="first ? 'eager' : 'lazy'"
    :fetchpriority="first ? 'high' : 'auto'"
  />
</template>

<style scoped>
img {
  position: relative;
  inline-size: 100%;
  block-size: auto;
  aspect-ratio: 4 / 5;
  border-radius: var(--radius-large);
  background: var(--sunken);
  object-fit: cover;
}

/* Covers the broken-image icon. Browsers render `::after` only on images that failed to load. */
img::after {
  content: "";
  position: absolute;
  inset: 0;
  background: var(--sunken);
}
</style>
