<script setup lang="ts">
/**
 * A flyer thumbnail in a 4:5 frame. The flyer is never cropped: a blurred copy fills the frame.
 *
 * The alt text is empty because the event's title is shown next to the thumbnail.
 */
import { imageUrl, imageSrcset } from "@/kit/pictures";

const {
  url,
  sizes,
  first = false,
} = defineProps<{ url: string; sizes: string; first?: boolean }>();
</script>

<template>
  <div class="thumbnail">
    <img
      v-for="layer in ['backdrop', 'foreground']"
      :key="layer"
      :class="layer"
      :loading="first ? 'eager' : 'lazy'"
      :fetchpriority="first ? 'high' : 'auto'"
      :sizes="sizes"
      :srcset="imageSrcset(url)"
      :src="imageUrl(url, 640)"
      alt=""
    />
  </div>
</template>

<style scoped>
.thumbnail {
  position: relative;
  aspect-ratio: 4 / 5;
  overflow: hidden;
  border-radius: var(--radius);
  background: var(--sunken);
}

img {
  position: absolute;
  inline-size: 100%;
  block-size: 100%;
  object-fit: contain;
}

.backdrop {
  object-fit: cover;
  filter: blur(1.25rem) brightness(0.7);
  scale: 1.4;
}
</style>
