<script setup lang="ts">
/** An event's whole flyer, which also tints the page with its colours. */
import { ref, useTemplateRef } from "vue";
import ColorBackdrop from "@/kit/components/ColorBackdrop.vue";
import DeferredContent from "@/kit/components/DeferredContent.vue";
import { t } from "@/kit/language";
import { imageSrcset, imageUrl } from "@/kit/pictures";

const { url, title } = defineProps<{ url: string; title: string }>();

const image = useTemplateRef("image");
const isLoaded = ref(false);
</script>

<template>
  <div>
    <img
      ref="image"
      sizes="(width < 40rem) 100vw, 30rem"
      fetchpriority="high"
      :srcset="imageSrcset(url)"
      :src="imageUrl(url, 640)"
      :alt="t('event.flyerAlt', { title })"
      @load="isLoaded = true"
    />
    <DeferredContent v-if="isLoaded && image"><ColorBackdrop :image="image" /></DeferredContent>
  </div>
</template>

<style scoped>
/* The box does not depend on the flyer's aspect ratio, so nothing moves when the flyer loads. */
img {
  inline-size: 100%;
  block-size: min(100vw, 46svh);
  object-fit: contain;
}

@media (width >= 48rem) {
  img {
    position: sticky;
    inset-block-start: calc(var(--header) + 1.5rem);
    block-size: min(48rem, 100svh - var(--header) - 5rem);
    object-position: top;
  }
}
</style>
