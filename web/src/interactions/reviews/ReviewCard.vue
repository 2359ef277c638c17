<script setup lang="ts">
/** A review and the organizer's reply. */
import { useEvent } from "@/events/queries";
import ReviewReply from "@/interactions/reviews/ReviewReply.vue";
import type { Review } from "@/interactions/reviews/reviews";
import StarRating from "@/interactions/StarRating.vue";
import { t } from "@/kit/language";
import { formatRelativeTime } from "@/kit/time";
import UserName from "@/users/UserName.vue";

const { review, namesEvent = false } = defineProps<{ review: Review; namesEvent?: boolean }>();
const { data: event } = useEvent(() => (namesEvent ? review.eventId : ""));
</script>

<template>
  <article class="panel stack small">
    <header class="row apart">
      <UserName :id="review.userId" />
      <span class="quiet small">
        {{ formatRelativeTime(review.createdAt) }}
        <template v-if="review.updatedAt !== review.createdAt">
          · {{ t("interactions.reviewChanged") }}
        </template>
      </span>
    </header>
    <StarRating :rating="review.rating" />
    <h3>{{ review.title }}</h3>
    <p v-if="event">
      <RouterLink :to="{ name: 'event', params: { id: review.eventId } }" class="small">
        {{ event.title }}
      </RouterLink>
    </p>
    <p v-if="review.comment" class="prose">{{ review.comment }}</p>
    <slot />
    <ReviewReply :review="review" />
  </article>
</template>
