<script setup lang="ts">
/** The messages of one conversation and the field for writing a new message. */
import { useQueryCache } from "@pinia/colada";
import { computed, useTemplateRef, watch } from "vue";
import MessageComposer from "@/chat/messages/MessageComposer.vue";
import MessageLog from "@/chat/messages/MessageLog.vue";
import { useOutgoing } from "@/chat/outgoing";
import { useTyping } from "@/chat/presence";
import { useMessages, type Party } from "@/chat/queries";
import { firstUnreadId } from "@/chat/thread";
import ThreadHeader from "@/chat/ThreadHeader.vue";
import { useRelationship } from "@/interactions/people/relationships";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { useModerationStatus } from "@/moderation/status";
import { broadcastRead, usePushes } from "@/notifications/realtime";
import { useUser } from "@/users/queries";
import { isOrganization, userId } from "@/users/session";

const { partner, conversationId } = defineProps<{
  partner: Party;
  conversationId: string;
  eventId: string;
}>();

const emit = defineEmits<{ sent: [] }>();

const composer = useTemplateRef("composer");
const log = useTemplateRef("log");
const cache = useQueryCache();
const messages = useMessages(() => conversationId);
const received = computed(
  () => messages.data.value?.pages.flatMap((page) => page.items).reverse() ?? [],
);
const outbox = useOutgoing(partner.id);
const { isTyping, notifyTyping } = useTyping(partner.id);
const { data: isBlocking } = useRelationship("blocks", () => partner.id);
const { data: profile } = useUser(() => (partner.name && !conversationId ? partner.id : ""));
const { data: moderation } = useModerationStatus();

const closedReason = computed(() => {
  if (moderation.value?.measures.includes("suspend")) return t("moderation.banner.suspended");
  if (!partner.name) return t("chat.deletedAccountNotice");
  // An organization can still reply to a buyer it has blocked, so let the service decide.
  const mayReply = isOrganization.value && !outbox.isClosed.value;
  if (isBlocking.value && !mayReply) return t("chat.blocked", { name: partner.name });
  if (profile.value?.role === "member" && !isOrganization.value) return t("chat.organizersOnly");
  if (outbox.isClosed.value) return t("chat.closed", { name: partner.name });
  return "";
});

usePushes(({ event, data: { metadata } }) => {
  if (event !== "message" || metadata?.senderId !== partner.id) return;
  announce(t("chat.announcement", { name: partner.name, words: String(metadata.message) }));
});

function send(content: string, eventId?: string, picture?: File): void {
  const after = received.value.at(-1)?.number ?? 0;
  outbox.send({ conversationId, content, eventId, picture, after });
  log.value?.showNewest();
  emit("sent");
}

// Fetching messages marks them as read, so refresh the unread counts.
watch(received, (current) => {
  if (!firstUnreadId(current, userId.value)) return;
  broadcastRead("message");
  for (const queryName of ["conversations", "unread"]) {
    void cache.invalidateQueries({ key: ["chat", queryName] }).catch(() => undefined);
  }
});
</script>

<template>
  <section class="thread" :aria-label="partner.name || t('chat.deletedAccount')">
    <ThreadHeader :partner="partner" :conversation-id="conversationId" />
    <MessageLog
      v-if="!conversationId || messages.data.value || outbox.outgoing.value.length"
      ref="log"
      :partner="partner"
      :received="received"
      :outbox="outbox"
      :older="messages"
      @focus-lost="composer?.focus()"
    />
    <div v-else class="waiting"><QueryResult :query="messages" /></div>
    <p class="typing small quiet">{{ isTyping ? t("chat.typing", { name: partner.name }) : "" }}</p>
    <p v-if="closedReason" class="notice closed">{{ closedReason }}</p>
    <MessageComposer
      v-else
      ref="composer"
      :partner="partner"
      :event-id="eventId"
      @send="send"
      @typing="notifyTyping"
    />
  </section>
</template>

<style scoped>
.thread {
  display: grid;
  grid-template: auto minmax(0, 1fr) auto auto / minmax(0, 1fr);
  min-block-size: 0;
}

.waiting {
  padding: var(--gap);
}

.typing {
  min-block-size: 1.55em;
  padding-inline: 1rem;
}

.closed {
  margin: 0 1rem 1rem;
}
</style>
