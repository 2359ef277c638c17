<script setup lang="ts">
/** One message: its words, picture and event, when it was sent, or what became of it. */
import { computed, ref } from "vue";
import AboutEvent from "@/chat/messages/AboutEvent.vue";
import MessageChanges from "@/chat/messages/MessageChanges.vue";
import MessageEditor from "@/chat/messages/MessageEditor.vue";
import MessagePicture from "@/chat/messages/MessagePicture.vue";
import { WORDLESS } from "@/chat/outgoing";
import type { Party } from "@/chat/queries";
import type { Line, Outgoing } from "@/chat/thread";
import { t } from "@/kit/language";
import { timeOf } from "@/kit/time";
import { userId } from "@/users/session";

const { line, partner } = defineProps<{ line: Line; partner: Party }>();
const emit = defineEmits<{ retry: []; discard: [one: Outgoing]; left: [] }>();

const isEditing = ref(false);
const shown = computed(() => line.message ?? line.outgoing);
const isMine = computed(() => !line.message || line.message.sender.id === userId.value);
const hasPicture = computed(() => line.message?.hasPicture || Boolean(line.outgoing?.picture));
const content = computed(() =>
  hasPicture.value && shown.value.content === WORDLESS ? "" : shown.value.content,
);

function finish(): void {
  isEditing.value = false;
  emit("left");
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
    <AboutEvent v-if="shown.eventId" :id="shown.eventId" />
    <footer v-if="line.message" class="small quiet">
      <span v-if="line.message.editedAt">{{ t("chat.edited") }}</span>
      <time :datetime="line.createdAt">{{ timeOf(line.createdAt) }}</time>
      <MessageChanges
        v-if="isMine && !isEditing"
        :message="line.message"
        @edit="isEditing = true"
        @withdrawn="emit('left')"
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
      <button type="button" class="button" @click="(emit('discard', line.outgoing), emit('left'))">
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
