<script setup lang="ts">
/** A review and the organizer's reply. */
import { useEvent } from "@/events/queries";
import ReviewReply from "@/interactions/reviews/ReviewReply.vue";
import type { Review } from "@/interactions/reviews/reviews";
import StarRating from "@/interactions/StarRating.vue";
import { t } from "@/kit/language";
import { formatRelativeTime } from "@/kit/time";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import { userId } from "@/users/session";
import UserName from "@/users/UserName.vue";

/** The API sends this ID instead of the secret ID of an unlisted event. */
const HIDDEN_EVENT_ID = "00000000-0000-0000-0000-000000000000";

const { review, namesEvent = false } = defineProps<{ review: Review; namesEvent?: boolean }>();
const { data: event } = useEvent(() =>
  namesEvent && review.eventId !== HIDDEN_EVENT_ID ? review.eventId : "",
);
</script>

<template>
  <article class="panel stack small">
    <header class="row apart">
      <UserName :id="review.userId" />
      <span class="row quiet small">
        {{ formatRelativeTime(review.createdAt) }}
        <template v-if="review.updatedAt !== review.createdAt">
          · {{ t("interactions.reviewEdited") }}
        </template>
        <ReportButton
          v-if="review.userId !== userId && review.eventId !== HIDDEN_EVENT_ID"
          target-type="review"
          :target-id="`${review.eventId}:${review.userId}`"
          compact
        />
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
