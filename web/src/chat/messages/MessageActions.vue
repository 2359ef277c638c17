<script setup lang="ts">
/** Edit and delete buttons for a message that the user sent recently. */
import { useIsEditable, useMessageChange } from "@/chat/messages/changes";
import type { Message } from "@/chat/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";

const { message } = defineProps<{ message: Message }>();
const emit = defineEmits<{ edit: []; withdrawn: [] }>();
const isEditable = useIsEditable(message);
const { mutate } = useMessageChange();

function withdraw(): void {
  mutate({ message, content: "" });
  announce(t("chat.messageDeleted"));
  emit("withdrawn");
}
</script>

<template>
  <details v-if="isEditable">
    <summary :aria-label="t('chat.editMessage')"><AppIcon name="edit" /></summary>
    <p class="row small">
      <button type="button" class="button" @click="emit('edit')">{{ t("edit") }}</button>
      <button type="button" class="button danger" @click="withdraw">
        {{ t("chat.deleteMessage") }}
      </button>
    </p>
  </details>
</template>

<style scoped>
summary {
  display: grid;
  place-content: center;
  margin-inline-start: auto;
  inline-size: 1.75rem;
  block-size: 1.75rem;
  cursor: pointer;
}

svg {
  inline-size: 1.1rem;
  block-size: 1.1rem;
}
</style>
