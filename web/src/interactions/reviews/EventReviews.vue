<script setup lang="ts">
/** The reviews section of a past event. */
import type { Event } from "@/events/queries";
import OwnReview from "@/interactions/reviews/OwnReview.vue";
import RatingBars from "@/interactions/reviews/RatingBars.vue";
import ReviewList from "@/interactions/reviews/ReviewList.vue";
import { useReviews } from "@/interactions/reviews/reviews";
import { t } from "@/kit/language";

const { event } = defineProps<{ event: Event }>();
const { statistics } = useReviews(() => ({ eventId: event.eventId }));
</script>

<template>
  <section id="reviews" class="stack" :aria-label="t('interactions.reviewTitle')">
    <h2>{{ t("interactions.reviewTitle") }}</h2>
    <RatingBars v-if="statistics?.totalReviews" :statistics="statistics" />
    <OwnReview :event-id="event.eventId" />
    <ReviewList :reviewed="{ eventId: event.eventId }" />
  </section>
</template>
