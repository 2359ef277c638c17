<script setup lang="ts">
/** What an organization answered to a review; who made the event writes, changes and withdraws it. */
import { computed, ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { passIfGone } from "@/interactions/refusals";
import AnswerForm from "@/interactions/reviews/AnswerForm.vue";
import { useKeptFocus } from "@/kit/focus";
import { useReviewChange, type Review } from "@/interactions/reviews/reviews";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { ago } from "@/kit/time";
import UserName from "@/users/UserName.vue";
import { userId } from "@/users/session";

const { review } = defineProps<{ review: Review }>();

const isWriting = ref(false);
useKeptFocus(useTemplateRef("part"));
const mayAnswer = computed(() =>
  [review.creatorId, ...review.collaboratorIds].includes(userId.value),
);
const { mutate: withdraw } = useReviewChange(async () => {
  const path = { event_id: review.eventId, user_id: review.userId };
  await body(
    interactions.DELETE("/events/{event_id}/reviews/{user_id}/answer", { params: { path } }),
  )
    .catch(passIfGone)
    .catch(() => tell(t("problem.notSaved"), "bad"));
});
</script>

<template>
  <div v-if="mayAnswer || review.answer" ref="part" tabindex="-1">
    <AnswerForm v-if="isWriting" :review="review" @done="isWriting = false" />
    <div v-else-if="review.answer" class="notice stack small">
      <p class="row apart">
        <UserName :id="review.answer.userId" :size="28" />
        <span class="quiet small">{{ ago(review.answer.createdAt) }}</span>
      </p>
      <p class="prose">{{ review.answer.text }}</p>
      <p v-if="mayAnswer" class="row small">
        <button type="button" class="button" @click="isWriting = true">{{ t("edit") }}</button>
        <button type="button" class="button" @click="withdraw()">
          {{ t("interactions.answerWithdraw") }}
        </button>
      </p>
    </div>
    <p v-else>
      <button type="button" class="button" @click="isWriting = true">
        {{ t("interactions.answerWrite") }}
      </button>
    </p>
  </div>
</template>

<style scoped>
.notice {
  background: var(--sunken);
}
</style>
