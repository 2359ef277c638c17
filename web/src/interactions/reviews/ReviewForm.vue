<script setup lang="ts">
/** The form for writing or editing a review. */
import { computed, nextTick, onMounted, reactive, ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { Rating } from "@/interactions/ratings";
import { useReviewChange, type Review } from "@/interactions/reviews/reviews";
import StarInput from "@/interactions/reviews/StarInput.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { userId } from "@/users/session";

const { eventId, review = null } = defineProps<{ eventId: string; review?: Review | null }>();
const emit = defineEmits<{ done: [] }>();

const form = useTemplateRef("form");
const rating = ref((review?.rating ?? null) as Rating | null);
const fields = reactive({ title: review?.title ?? "", comment: review?.comment ?? "" });
const errors = ref<Record<string, string>>({});
const { mutateAsync, isLoading } = useReviewChange(save);

const missing = computed(() => ({
  ...(rating.value ? {} : { rating: t("interactions.reviewStarsMissing") }),
  ...(fields.title.trim() ? {} : { title: t("interactions.reviewTitleMissing") }),
}));

let mayHaveSucceeded = false;

async function save(stars: Rating): Promise<void> {
  const payload = { ...fields, rating: stars };
  const params = { path: { event_id: eventId, user_id: userId.value } };
  if (!review) {
    const created = { ...payload, userId: userId.value };
    try {
      await body(interactions.POST("/events/{event_id}/reviews", { params, body: created }));
      return;
    } catch (error) {
      const failure = error instanceof ApiError ? error : new ApiError(0, String(error));
      mayHaveSucceeded ||= failure.isOutcomeUnknown;
      // On a conflict, overwrite the review only if an earlier attempt of this form may have
      // created it.
      if (failure.status !== 409 || !mayHaveSucceeded) throw error;
    }
  }
  await body(interactions.PUT("/events/{event_id}/reviews/{user_id}", { params, body: payload }));
}

async function submit(): Promise<void> {
  if (isLoading.value) return;
  errors.value = missing.value;
  if (rating.value && !errors.value.title) {
    try {
      await mutateAsync(rating.value);
      showToast(t("interactions.reviewSaved"));
      return emit("done");
    } catch (error) {
      if (error instanceof ApiError && error.field in { title: 1, comment: 1 }) {
        errors.value = { [error.field]: t("interactions.reviewInvalid") };
      } else showSaveError(error);
    }
  }
  await nextTick();
  const invalidSelector =
    "[aria-invalid='true']:not(fieldset), fieldset[aria-invalid='true'] input";
  form.value?.querySelector<HTMLElement>(invalidSelector)?.focus();
}

onMounted(() => review && form.value?.querySelector<HTMLElement>("input:checked")?.focus());
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <StarInput v-model="rating" :error="errors.rating" />
    <FormField v-slot="{ bind }" :label="t('interactions.reviewTitleField')" :error="errors.title">
      <input v-bind="bind" v-model="fields.title" maxlength="200" autocomplete="off" />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('interactions.reviewCommentField')"
      :hint="t('interactions.reviewCommentHint')"
      :error="errors.comment"
    >
      <textarea v-bind="bind" v-model="fields.comment" maxlength="5000" />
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
