<script setup lang="ts">
/** One chat message with its attachments, and its timestamp or delivery status. */
import { computed, ref } from "vue";
import EventChip from "@/chat/messages/EventChip.vue";
import MessageActions from "@/chat/messages/MessageActions.vue";
import MessageEditor from "@/chat/messages/MessageEditor.vue";
import MessagePicture from "@/chat/messages/MessagePicture.vue";
import { PICTURE_ONLY_TEXT } from "@/chat/outgoing";
import type { Party } from "@/chat/queries";
import type { Line, OutgoingMessage } from "@/chat/thread";
import { t } from "@/kit/language";
import { formatTime } from "@/kit/time";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import { userId } from "@/users/session";

const { line, partner } = defineProps<{ line: Line; partner: Party }>();
const emit = defineEmits<{ retry: []; discard: [message: OutgoingMessage]; focusLost: [] }>();

const isEditing = ref(false);
const message = computed(() => line.message ?? line.outgoing);
const isMine = computed(() => !line.message || line.message.sender.id === userId.value);
const hasPicture = computed(() => line.message?.hasPicture || Boolean(line.outgoing?.picture));
const content = computed(() =>
  hasPicture.value && message.value.content === PICTURE_ONLY_TEXT ? "" : message.value.content,
);

function finish(): void {
  isEditing.value = false;
  emit("focusLost");
}
</script>

<template>
  <article :class="['message', { mine: isMine }]">
    <span class="unseen">{{ isMine ? t("chat.you") : partner.name }}</span>
    <MessagePicture
      v-if="hasPicture"
      :message="line.message"
      :file="line.outgoing?.picture"
      :alt="isMine ? t('chat.ownPicture') : t('chat.picture', { name: partner.name })"
    />
    <MessageEditor v-if="isEditing && line.message" :message="line.message" @done="finish" />
    <p v-else-if="content" class="words">{{ content }}</p>
    <EventChip v-if="message.eventId" :id="message.eventId" />
    <footer v-if="line.message" class="small quiet">
      <span v-if="line.message.editedAt">{{ t("chat.edited") }}</span>
      <time :datetime="line.createdAt">{{ formatTime(line.createdAt) }}</time>
      <MessageActions
        v-if="isMine && !isEditing"
        :message="line.message"
        @edit="isEditing = true"
        @withdrawn="emit('focusLost')"
      />
      <ReportButton
        v-if="!isMine && partner.name"
        target-type="message"
        :target-id="line.message.id"
        compact
      />
    </footer>
    <footer v-else-if="line.outgoing.problem" class="small">
      <span class="bad">{{ t("chat.unsent") }}</span>
      <button
        v-if="line.outgoing.problem === 'lost'"
        type="button"
        class="button"
        @click="emit('retry')"
      >
        {{ t("retry") }}
      </button>
      <button
        type="button"
        class="button"
        @click="(emit('discard', line.outgoing), emit('focusLost'))"
      >
        {{ t("chat.discard") }}
      </button>
    </footer>
    <footer v-else class="small quiet">{{ t("chat.sending") }}</footer>
  </article>
</template>

<style scoped>
.message {
  inline-size: fit-content;
  max-inline-size: min(85%, 38rem);
  padding: 0.5rem 0.85rem;
  border: 1px solid var(--line);
  border-radius: var(--radius-large);
  border-end-start-radius: 4px;
  background: var(--raised);
}

.mine {
  margin-inline-start: auto;
  border-end-start-radius: var(--radius-large);
  border-end-end-radius: 4px;
  background: var(--line);
}

.words {
  white-space: pre-wrap;
  overflow-wrap: anywhere;
}

footer {
  display: flex;
  flex-wrap: wrap;
  gap: 0.5rem;
  align-items: center;
  justify-content: end;
}

.bad {
  color: var(--bad);
  font-weight: 650;
}
</style>
