<script setup lang="ts">
/** A user's avatar. The alt text is empty because the name is shown next to it. */
import { imageUrl } from "@/kit/pictures";

const { url, size = 44 } = defineProps<{ url: string; size?: number }>();
</script>

<template>
  <img :src="imageUrl(url, 320)" alt="" :width="size" :height="size" loading="lazy" />
</template>

<style scoped>
img {
  flex: none;
  border-radius: 50%;
  background: var(--sunken);
  object-fit: cover;
}
</style>
