<script setup lang="ts">
/** The average rating and a bar chart of the rating distribution. */
import { formatRating, ratingShares, type Statistics } from "@/interactions/ratings";
import StarRating from "@/interactions/StarRating.vue";
import { t } from "@/kit/language";

const { statistics } = defineProps<{ statistics: Statistics }>();
</script>

<template>
  <div class="row ratings number">
    <p class="stack small">
      <span class="average" aria-hidden="true">{{ formatRating(statistics.averageRating) }}</span>
      <StarRating :rating="statistics.averageRating" />
      <span class="quiet small">{{
        t("interactions.reviewCount", { count: statistics.totalReviews })
      }}</span>
    </p>
    <ul class="bars small">
      <li
        v-for="{ rating, count, share } in ratingShares(statistics.ratingDistribution)"
        :key="rating"
      >
        <span class="unseen">{{ t("interactions.ratingCount", { rating, count }) }}</span>
        <span aria-hidden="true">{{ rating }} ★</span>
        <span class="bar"><span :style="{ inlineSize: `${share * 100}%` }" /></span>
        <span aria-hidden="true">{{ count }}</span>
      </li>
    </ul>
  </div>
</template>

<style scoped>
.ratings {
  gap: var(--gap) var(--gap-large);
}

.average {
  font: 700 var(--step-4) / 1 var(--display);
}

.bars {
  flex: 1 1 13rem;
  max-inline-size: 26rem;
}

li {
  position: relative;
  display: grid;
  grid-template-columns: 2.25rem 1fr minmax(2rem, auto);
  gap: var(--gap-small);
  align-items: center;
}

.bar {
  block-size: 0.6rem;
  border-radius: 999px;
  background: var(--line);
  overflow: hidden;
}

.bar span {
  display: block;
  block-size: 100%;
  background: var(--accent);
}
</style>
