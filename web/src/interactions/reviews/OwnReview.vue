<script setup lang="ts">
/** The reader's own review: to write for who was there, to change, and to remove. */
import { ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { useKeptFocus } from "@/kit/focus";
import { passIfGone } from "@/interactions/refusals";
import ReviewCard from "@/interactions/reviews/ReviewCard.vue";
import ReviewForm from "@/interactions/reviews/ReviewForm.vue";
import { useOwnReview, useReviewChange } from "@/interactions/reviews/reviews";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { userId } from "@/users/session";

const { eventId } = defineProps<{ eventId: string }>();

const isEditing = ref(false);
const isRemoving = ref(false);
useKeptFocus(useTemplateRef("section"));
const { data: own } = useOwnReview(() => eventId);
const { mutateAsync } = useReviewChange(() => {
  const path = { event_id: eventId, user_id: userId.value };
  return body(
    interactions.DELETE("/events/{event_id}/reviews/{user_id}", { params: { path } }),
  ).catch(passIfGone);
});

async function remove(): Promise<void> {
  isRemoving.value = false;
  await mutateAsync().then(
    () => tell(t("interactions.reviewRemoved")),
    () => tell(t("problem.notSaved"), "bad"),
  );
}
</script>

<template>
  <section
    v-if="own?.wasThere || own?.review"
    ref="section"
    tabindex="-1"
    class="stack"
    :aria-label="t('interactions.reviewOwn')"
  >
    <div v-if="!own.review || isEditing" class="panel">
      <ReviewForm :event-id="eventId" :review="own.review" @done="isEditing = false" />
    </div>
    <ReviewCard v-else :review="own.review">
      <p class="row small">
        <button type="button" class="button" @click="isEditing = true">{{ t("edit") }}</button>
        <button type="button" class="button" @click="isRemoving = true">
          {{ t("interactions.reviewRemove") }}
        </button>
      </p>
    </ReviewCard>
    <ModalDialog v-model="isRemoving" :title="t('interactions.reviewRemoveAsk')">
      <p>{{ t("interactions.reviewRemoveMeaning") }}</p>
      <p class="row">
        <button type="button" class="button danger" @click="remove">
          {{ t("interactions.reviewRemove") }}
        </button>
        <button type="button" class="button" @click="isRemoving = false">
          {{ t("interactions.reviewCancel") }}
        </button>
      </p>
    </ModalDialog>
  </section>
</template>
