<script setup lang="ts">
/** An inline form for editing a sent message. */
import { onMounted, ref, useTemplateRef } from "vue";
import { useMessageChange } from "@/chat/messages/changes";
import type { Message } from "@/chat/queries";
import { t } from "@/kit/language";

const { message } = defineProps<{ message: Message }>();
const emit = defineEmits<{ done: [] }>();
const field = useTemplateRef("field");
const text = ref(message.content);
const { mutateAsync, isLoading } = useMessageChange();

onMounted(() => field.value?.focus());

function save(): void {
  const content = text.value.trim();
  if (isLoading.value) return;
  if (!content || content === message.content) return emit("done");
  // If saving fails, keep the editor open so that the user can retry.
  mutateAsync({ message, content }).then(
    () => emit("done"),
    () => undefined,
  );
}
</script>

<template>
  <form class="stack small" @submit.prevent="save" @keydown.esc="emit('done')">
    <textarea
      ref="field"
      v-model="text"
      rows="3"
      maxlength="10000"
      required
      :aria-label="t('chat.editMessage')"
    />
    <p class="row small">
      <button type="submit" class="button main">{{ t("chat.save") }}</button>
      <button type="button" class="button" @click="emit('done')">{{ t("chat.cancel") }}</button>
    </p>
  </form>
</template>

<style scoped>
form {
  inline-size: min(24rem, 60vw);
}
</style>
