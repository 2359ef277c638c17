<script setup lang="ts">
/** Composes a message to an event's ticket holders, and sends it after a confirmation. */
import { useMutation } from "@pinia/colada";
import { computed, reactive, ref, watch } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { getUserItem, removeUserItem, setUserItem } from "@/kit/userStorage";
import { moderationError } from "@/moderation/errors";
import type { OrganizedEvent } from "@/workspace/eventFilter";
import MessageCard from "@/workspace/messages/MessageCard.vue";

/** `restriction` explains why no message can be sent now. */
const { event, recipientCount, restriction } = defineProps<{
  event: OrganizedEvent;
  recipientCount: number;
  restriction: string;
}>();
const emit = defineEmits<{ refresh: [] }>();

const storageKey = `message:${event.eventId}`;
const stored = getUserItem<{ subject: string; text: string; idempotencyKey: string }>(storageKey);
const draft = reactive({ subject: stored?.subject ?? "", text: stored?.text ?? "" });
const isReviewing = ref(false);
// Reuse the key until the draft changes, so that a retry after a lost response sends only once.
let idempotencyKey = stored?.idempotencyKey ?? "";
watch(draft, () => {
  idempotencyKey = crypto.randomUUID();
  if (draft.subject || draft.text) setUserItem(storageKey, { ...draft, idempotencyKey });
  else removeUserItem(storageKey);
});

const {
  mutate: send,
  error,
  isLoading,
} = useMutation({
  mutation: () =>
    body(
      ticketing.POST("/events/{event_id}/messages", {
        params: {
          path: { event_id: event.eventId },
          header: { "Idempotency-Key": idempotencyKey },
        },
        body: draft,
      }),
    ),
  onSuccess: () => {
    Object.assign(draft, { subject: "", text: "" });
    showToast(t("messages.sent"));
  },
  onSettled: () => {
    isReviewing.value = false;
    emit("refresh");
  },
});
const invalidField = computed(() => (error.value instanceof ApiError ? error.value.field : ""));
const fieldError = (field: string) => (invalidField.value === field ? t("messages.invalid") : "");

function review(): void {
  if (restriction) return;
  emit("refresh");
  isReviewing.value = true;
}
</script>

<template>
  <form class="stack" @submit.prevent="review">
    <p v-if="restriction" class="notice" role="status">{{ restriction }}</p>
    <FormField v-slot="{ bind }" :label="t('messages.subject')" :error="fieldError('subject')">
      <input
        v-model.trim="draft.subject"
        v-bind="bind"
        maxlength="100"
        required
        autocomplete="off"
      />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('messages.text')"
      :hint="t('messages.hint')"
      :error="fieldError('text')"
    >
      <textarea v-model.trim="draft.text" v-bind="bind" rows="6" maxlength="2000" required />
    </FormField>
    <p v-if="error && !restriction" class="notice bad" role="alert">
      {{
        moderationError(error) ||
        t(invalidField === "email" ? "messages.verifyFirst" : "messages.failed")
      }}
    </p>
    <p class="row">
      <button class="button main" :aria-disabled="Boolean(restriction)">
        {{ t("messages.review") }}
      </button>
      <span class="quiet">{{ t("messages.recipients", { count: recipientCount }) }}</span>
    </p>
  </form>
  <ModalDialog v-model="isReviewing" :title="t('messages.confirm', { count: recipientCount })">
    <p class="quiet">{{ formatDay(event) }} · {{ event.title }}</p>
    <MessageCard v-bind="draft" />
    <p>{{ t("messages.confirmHint") }}</p>
    <p>
      <button
        type="button"
        class="button main"
        :aria-disabled="isLoading"
        @click="isLoading || send()"
      >
        {{ t("messages.send") }}
      </button>
    </p>
  </ModalDialog>
</template>
