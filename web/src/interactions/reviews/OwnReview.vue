<script setup lang="ts">
/** Lets an attendee write, edit or delete their review of an event. */
import { ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { ignoreNotFound } from "@/interactions/errors";
import ReviewCard from "@/interactions/reviews/ReviewCard.vue";
import ReviewForm from "@/interactions/reviews/ReviewForm.vue";
import { useOwnReview, useReviewChange } from "@/interactions/reviews/reviews";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { userId } from "@/users/session";

const { eventId } = defineProps<{ eventId: string }>();

const isEditing = ref(false);
const isRemoving = ref(false);
useFocusFallback(useTemplateRef("section"));
const { data: participation } = useOwnReview(() => eventId);
const { mutateAsync } = useReviewChange(() => {
  const path = { event_id: eventId, user_id: userId.value };
  return body(
    interactions.DELETE("/events/{event_id}/reviews/{user_id}", { params: { path } }),
  ).catch(ignoreNotFound);
});

async function remove(): Promise<void> {
  isRemoving.value = false;
  await mutateAsync().then(
    () => showToast(t("interactions.reviewRemoved")),
    (error) => showSaveError(error),
  );
}
</script>

<template>
  <section
    v-if="participation?.hasAttended || participation?.review"
    ref="section"
    tabindex="-1"
    class="stack"
    :aria-label="t('interactions.reviewOwn')"
  >
    <div v-if="!participation.review || isEditing" class="panel">
      <ReviewForm :event-id="eventId" :review="participation.review" @done="isEditing = false" />
    </div>
    <ReviewCard v-else :review="participation.review">
      <p class="row small">
        <button type="button" class="button" @click="isEditing = true">{{ t("edit") }}</button>
        <button type="button" class="button" @click="isRemoving = true">
          {{ t("interactions.reviewRemove") }}
        </button>
      </p>
    </ReviewCard>
    <ModalDialog v-model="isRemoving" :title="t('interactions.reviewRemoveTitle')">
      <p>{{ t("interactions.reviewRemoveWarning") }}</p>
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
