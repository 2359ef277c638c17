<script setup lang="ts">
/** A read-only star rating with a text alternative. A fractional rating fills part of a star. */
import { formatRating } from "@/interactions/ratings";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { rating } = defineProps<{ rating: number }>();
</script>

<template>
  <span
    class="stars"
    role="img"
    :aria-label="
      t('interactions.ratingStars', {
        rating: Number.isInteger(rating) ? rating : formatRating(rating),
      })
    "
  >
    <span class="line"><AppIcon v-for="star in 5" :key="star" name="star" /></span>
    <span class="line full" :style="{ inlineSize: `${rating * 20}%` }">
      <AppIcon v-for="star in 5" :key="star" name="star" filled />
    </span>
  </span>
</template>

<style scoped>
.stars {
  position: relative;
  display: inline-block;
  justify-self: start;
  color: var(--accent);
}

.line {
  display: flex;
}

.full {
  position: absolute;
  inset-block-start: 0;
  inset-inline-start: 0;
  overflow: hidden;
}

svg {
  inline-size: 1.25rem;
  block-size: 1.25rem;
  max-inline-size: none;
}
</style>
