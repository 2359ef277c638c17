<script setup lang="ts">
/** The form for writing a chat message, with an optional picture and event reference. */
import { onMounted, ref, useTemplateRef, watch } from "vue";
import { hasKeyboard } from "@/chat/device";
import { useDraft } from "@/chat/messages/draft";
import EventChip from "@/chat/messages/EventChip.vue";
import { PICTURE_ONLY_TEXT } from "@/chat/outgoing";
import type { Party } from "@/chat/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { partner, eventId } = defineProps<{ partner: Party; eventId: string }>();
const emit = defineEmits<{
  send: [content: string, eventId: string | undefined, picture: File | undefined];
  typing: [];
}>();

const MAX_PICTURE_BYTES = 5_000_000;
const field = useTemplateRef("field");
const attachedEventId = ref(eventId);
const picture = ref<File>();
const error = ref("");
const text = useDraft(() => partner.id);

watch(
  () => eventId,
  (id) => id && (attachedEventId.value = id),
);
onMounted(() => hasKeyboard && focus());
defineExpose({ focus });

function focus(): void {
  field.value?.focus({ preventScroll: true });
}

function attachPicture(files: FileList | null | undefined): void {
  const file = files?.[0];
  if (!file?.type.startsWith("image/")) return;
  error.value = file.size > MAX_PICTURE_BYTES ? t("chat.tooLarge") : "";
  if (!error.value) picture.value = file;
  focus();
}

function onFileChange({ target }: Event): void {
  const input = target as HTMLInputElement;
  attachPicture(input.files);
  input.value = "";
}

function send(): void {
  const content = text.value.trim() || (picture.value ? PICTURE_ONLY_TEXT : "");
  if (!content) return focus();
  emit("send", content, attachedEventId.value || undefined, picture.value);
  text.value = attachedEventId.value = error.value = "";
  picture.value = undefined;
  focus();
}

function onEnter(event: KeyboardEvent): void {
  if (!hasKeyboard || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  send();
}
</script>

<template>
  <form @submit.prevent="send">
    <p v-if="attachedEventId || picture" class="row small">
      <EventChip v-if="attachedEventId" :id="attachedEventId" />
      <button
        v-if="attachedEventId"
        type="button"
        class="chip"
        @click="((attachedEventId = ''), focus())"
      >
        {{ t("chat.removeEvent") }}
      </button>
      <button v-if="picture" type="button" class="chip" @click="((picture = undefined), focus())">
        {{ t("filter.remove", { name: picture.name }) }}<AppIcon name="cross" />
      </button>
    </p>
    <p v-if="error" id="picture-error" role="alert" class="small bad">{{ error }}</p>
    <div class="fields">
      <label class="button">
        <AppIcon name="plus" /><span class="unseen">{{ t("chat.addPicture") }}</span>
        <input
          type="file"
          class="unseen"
          accept="image/jpeg,image/png,image/webp,image/gif,image/avif"
          :aria-describedby="error ? 'picture-error' : undefined"
          @change="onFileChange"
        />
      </label>
      <textarea
        ref="field"
        v-model="text"
        rows="1"
        maxlength="10000"
        :aria-label="t('chat.messageField', { name: partner.name })"
        :placeholder="t('chat.placeholder')"
        aria-describedby="keys"
        @input="emit('typing')"
        @keydown.enter="onEnter"
        @paste="attachPicture($event.clipboardData?.files)"
      />
      <button type="submit" class="button main">{{ t("chat.send") }}</button>
    </div>
    <p v-if="hasKeyboard" id="keys" class="small quiet">{{ t("chat.keyboardHint") }}</p>
  </form>
</template>

<style scoped>
form {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 0.35rem;
  padding: 0.35rem 1rem 0.75rem;
}

.fields {
  display: flex;
  gap: var(--gap-small);
  align-items: end;
}

label {
  position: relative;
  flex: none;
  inline-size: 2.75rem;
  padding: 0;
}

label:focus-within {
  outline: 3px solid var(--accent);
  outline-offset: 2px;
}

textarea {
  field-sizing: content;
  min-block-size: 2.75rem;
  max-block-size: 9rem;
  resize: none;
}

.bad {
  color: var(--bad);
}

/* Hide the keyboard hint in short or zoomed viewports to leave space for messages. */
@media (height < 32rem) {
  #keys {
    display: none;
  }
}
</style>
