<script setup lang="ts">
/** Writing a review, or changing one's own. */
import { computed, nextTick, onMounted, reactive, ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { Failure } from "@/api/failure";
import type { Rating } from "@/interactions/ratings";
import { useReviewChange, type Review } from "@/interactions/reviews/reviews";
import StarInput from "@/interactions/reviews/StarInput.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { userId } from "@/users/session";

const { eventId, review = null } = defineProps<{ eventId: string; review?: Review | null }>();
const emit = defineEmits<{ done: [] }>();

const form = useTemplateRef("form");
const rating = ref((review?.rating ?? null) as Rating | null);
const words = reactive({ title: review?.title ?? "", comment: review?.comment ?? "" });
const refused = ref<Record<string, string>>({});
const { mutateAsync, isLoading } = useReviewChange(save);

const missing = computed(() => ({
  ...(rating.value ? {} : { rating: t("interactions.reviewStarsMissing") }),
  ...(words.title.trim() ? {} : { title: t("interactions.reviewTitleMissing") }),
}));

let mayHaveArrived = false;

async function save(given: Rating): Promise<void> {
  const sent = { ...words, rating: given };
  const params = { path: { event_id: eventId, user_id: userId.value } };
  if (!review) {
    const created = { ...sent, userId: userId.value };
    try {
      await body(interactions.POST("/events/{event_id}/reviews", { params, body: created }));
      return;
    } catch (error) {
      const failure = error instanceof Failure ? error : new Failure(0, String(error));
      mayHaveArrived ||= failure.isInDoubt;
      // Any other review that is there was written elsewhere, and is not replaced unseen.
      if (failure.status !== 409 || !mayHaveArrived) throw error;
    }
  }
  await body(interactions.PUT("/events/{event_id}/reviews/{user_id}", { params, body: sent }));
}

async function submit(): Promise<void> {
  if (isLoading.value) return;
  refused.value = missing.value;
  if (rating.value && !refused.value.title) {
    try {
      await mutateAsync(rating.value);
      tell(t("interactions.reviewSaved"));
      return emit("done");
    } catch (error) {
      if (error instanceof Failure && error.field in { title: 1, comment: 1 }) {
        refused.value = { [error.field]: t("interactions.reviewRefused") };
      } else tell(t("problem.notSaved"), "bad");
    }
  }
  await nextTick();
  const wrong = "[aria-invalid='true']:not(fieldset), fieldset[aria-invalid='true'] input";
  form.value?.querySelector<HTMLElement>(wrong)?.focus();
}

onMounted(() => review && form.value?.querySelector<HTMLElement>("input:checked")?.focus());
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <StarInput v-model="rating" :error="refused.rating" />
    <FormField v-slot="{ bind }" :label="t('interactions.reviewTitleField')" :error="refused.title">
      <input v-bind="bind" v-model="words.title" maxlength="200" autocomplete="off" />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('interactions.reviewCommentField')"
      :hint="t('interactions.reviewCommentHint')"
      :error="refused.comment"
    >
      <textarea v-bind="bind" v-model="words.comment" maxlength="5000" />
    </FormField>
    <p class="row">
      <button type="submit" class="button main" :aria-disabled="isLoading">
        {{ t(review ? "interactions.reviewSave" : "interactions.reviewPublish") }}
      </button>
      <button v-if="review" type="button" class="button" @click="emit('done')">
        {{ t("interactions.reviewCancel") }}
      </button>
    </p>
  </form>
</template>
