<script setup lang="ts">
/** The organizer's reply to a review. The event's organizers can write, edit and delete it. */
import { computed, ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { ignoreNotFound } from "@/interactions/errors";
import ReplyForm from "@/interactions/reviews/ReplyForm.vue";
import { useReviewChange, type Review } from "@/interactions/reviews/reviews";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatRelativeTime } from "@/kit/time";
import { showSaveError } from "@/moderation/errors";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForEvent, organizerId } from "@/teams/acting";
import UserName from "@/users/UserName.vue";

const { review } = defineProps<{ review: Review }>();

const isWriting = ref(false);
useFocusFallback(useTemplateRef("part"));
const isSuspended = useIsOrganizerSuspended();
const mayReply = computed(
  () =>
    !isSuspended.value &&
    canForEvent("contact-attendees", review.eventId) &&
    [review.creatorId, ...review.collaboratorIds].includes(organizerId.value),
);
const { mutate: withdraw } = useReviewChange(async () => {
  const path = { event_id: review.eventId, user_id: review.userId };
  await body(
    interactions.DELETE("/events/{event_id}/reviews/{user_id}/reply", { params: { path } }),
  )
    .catch(ignoreNotFound)
    .catch(showSaveError);
});
</script>

<template>
  <div v-if="mayReply || review.reply" ref="part" tabindex="-1">
    <ReplyForm v-if="isWriting" :review="review" @done="isWriting = false" />
    <div v-else-if="review.reply" class="notice stack small">
      <p class="row apart">
        <UserName :id="review.reply.userId" :size="28" />
        <span class="row quiet small">
          {{ formatRelativeTime(review.reply.createdAt) }}
          <ReportButton
            v-if="review.reply.userId !== organizerId"
            target-type="profile"
            :target-id="review.reply.userId"
            :title="t('reporting.open.reply')"
            :explanation="
              t('reporting.replyQuote', { title: review.title, text: review.reply.text })
            "
            compact
          />
        </span>
      </p>
      <p class="prose">{{ review.reply.text }}</p>
      <p v-if="mayReply" class="row small">
        <button type="button" class="button" @click="isWriting = true">{{ t("edit") }}</button>
        <button type="button" class="button" @click="withdraw()">
          {{ t("interactions.replyDelete") }}
        </button>
      </p>
    </div>
    <p v-else>
      <button type="button" class="button" @click="isWriting = true">
        {{ t("interactions.reply") }}
      </button>
    </p>
  </div>
</template>

<style scoped>
.notice {
  background: var(--sunken);
}
</style>
