<script setup lang="ts">
/** The organizer's form for replying to a review. */
import { onMounted, ref, useTemplateRef } from "vue";
import { body, interactions } from "@/api/client";
import { useReviewChange, type Review } from "@/interactions/reviews/reviews";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";

const { review } = defineProps<{ review: Review }>();
const emit = defineEmits<{ done: [] }>();

const field = useTemplateRef("field");
const text = ref(review.reply?.text ?? "");
const error = ref("");
const { mutateAsync, isLoading } = useReviewChange(() => {
  const path = { event_id: review.eventId, user_id: review.userId };
  return body(
    interactions.PUT("/events/{event_id}/reviews/{user_id}/reply", {
      params: { path },
      body: { text: text.value },
    }),
  );
});

async function submit(): Promise<void> {
  if (isLoading.value) return;
  error.value = text.value.trim() ? "" : t("interactions.replyRequired");
  if (error.value) return field.value?.focus();
  try {
    await mutateAsync();
    showToast(t("interactions.replySaved"));
    emit("done");
  } catch (failure) {
    showSaveError(failure);
  }
}

onMounted(() => field.value?.focus());
</script>

<template>
  <form class="stack small" novalidate @submit.prevent="submit">
    <FormField
      v-slot="{ bind }"
      :label="t('interactions.replyField')"
      :hint="t('interactions.replyHint')"
      :error="error"
    >
      <textarea v-bind="bind" ref="field" v-model="text" maxlength="2000" />
    </FormField>
    <p class="row">
      <button type="submit" class="button main" :aria-disabled="isLoading">
        {{ t("interactions.replyPublish") }}
      </button>
      <button type="button" class="button" @click="emit('done')">
        {{ t("interactions.reviewCancel") }}
      </button>
    </p>
  </form>
</template>
