<script setup lang="ts">
/** The reviews of an event or an organization, with a filter by star rating. */
import { computed, ref, useTemplateRef, watch } from "vue";
import { RATINGS, type Rating } from "@/interactions/ratings";
import ReviewCard from "@/interactions/reviews/ReviewCard.vue";
import { useReviews, type ReviewTarget } from "@/interactions/reviews/reviews";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { userId } from "@/users/session";

const { reviewed } = defineProps<{ reviewed: ReviewTarget }>();

const ratingFilter = ref<Rating | null>(null);
useFocusFallback(useTemplateRef("part"));
const { list, reviews, statistics } = useReviews(
  () => reviewed,
  () => ratingFilter.value,
);

const isOfEvent = computed(() => "eventId" in reviewed);
// Skip the user's own review of an event, which is shown above the list.
const visibleReviews = computed(() =>
  reviews.value.filter((review) => !isOfEvent.value || review.userId !== userId.value),
);

watch(statistics, (current) => {
  if (!current || !ratingFilter.value) return;
  announce(t("interactions.reviewCount", { count: current.totalReviews }));
});
</script>

<template>
  <div ref="part" tabindex="-1" class="stack">
    <div
      v-if="ratingFilter || reviews.length"
      class="row small"
      role="group"
      :aria-label="t('interactions.reviewFilter')"
    >
      <button type="button" class="chip" :aria-pressed="!ratingFilter" @click="ratingFilter = null">
        {{ t("all") }}
      </button>
      <button
        v-for="rating in RATINGS"
        :key="rating"
        type="button"
        class="chip"
        :aria-pressed="ratingFilter === rating"
        :aria-label="t('interactions.ratingStars', { rating })"
        @click="ratingFilter = rating"
      >
        {{ rating }} ★
      </button>
    </div>
    <QueryResult :query="list">
      <ul v-if="visibleReviews.length" class="stack">
        <li v-for="review in visibleReviews" :key="review.id">
          <ReviewCard :review="review" :names-event="!isOfEvent" />
        </li>
      </ul>
      <EmptyNotice
        v-else-if="!reviews.length"
        :text="t(ratingFilter ? 'interactions.reviewNoMatches' : 'interactions.reviewNone')"
      >
        <button v-if="ratingFilter" type="button" class="button" @click="ratingFilter = null">
          {{ t("interactions.reviewShowAll") }}
        </button>
      </EmptyNotice>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </div>
</template>
