<script setup lang="ts">
/** The conversation list and the open conversation. Phones show only one of them at a time. */
import { computed, nextTick, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import ConversationList from "@/chat/ConversationList.vue";
import ConversationThread from "@/chat/ConversationThread.vue";
import { partnerOf, useConversation, useConversationWith, type Party } from "@/chat/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useUser } from "@/users/queries";

const route = useRoute();
const router = useRouter();
const id = computed(() => String(route.params.id ?? ""));
const recipientId = computed(() => (id.value ? "" : String(route.query.with ?? "")));
const eventId = computed(() => String(route.query.event ?? ""));
const isOpen = computed(() => Boolean(id.value || recipientId.value));

const conversation = useConversation(() => id.value);
const existingConversation = useConversationWith(() => recipientId.value);
const recipient = useUser(() => recipientId.value);

const partner = computed<Party | undefined>(() => {
  if (id.value) return conversation.data.value && partnerOf(conversation.data.value);
  const user = recipient.data.value;
  return existingConversation.data.value !== undefined && user
    ? { id: recipientId.value, username: user.account.username, ...user.profile }
    : undefined;
});
/** Removes the event from the URL, so that only the first message refers to the event. */
function clearEventContext(): void {
  if (eventId.value) void router.replace({ query: { ...route.query, event: undefined } });
}

watch(existingConversation.data, (conversationId) => {
  if (!conversationId || !recipientId.value) return;
  const query = { event: eventId.value || undefined };
  void router.replace({ name: "chat", params: { id: conversationId }, query });
});

// When a conversation is closed, return focus to its link in the list.
watch(id, async (_id, previousId) => {
  await nextTick();
  if (!isOpen.value && previousId) document.getElementById(`conversation-${previousId}`)?.focus();
});
</script>

<template>
  <div :class="['chat', { open: isOpen }]">
    <PageTitle unseen :title="partner?.name || t('nav.chat')" />
    <ConversationList :open-id="id" class="list" />
    <ConversationThread
      v-if="partner"
      :key="partner.id + (partner.name ? '' : id)"
      :partner="partner"
      :conversation-id="id || (existingConversation.data.value ?? '')"
      :event-id="eventId"
      @sent="clearEventContext"
    />
    <div v-else-if="isOpen" class="page">
      <QueryResult v-if="id" :query="conversation" />
      <QueryResult v-else-if="existingConversation.error.value" :query="existingConversation" />
      <QueryResult v-else :query="recipient" />
    </div>
    <div v-else class="none"><EmptyNotice :text="t('chat.choose')" /></div>
  </div>
</template>

<style scoped>
.chat {
  position: relative;
  display: grid;
  grid-template: minmax(0, 1fr) / minmax(0, 1fr);
  block-size: calc(100dvh - var(--header) - var(--bar));
}

.none {
  display: none;
}

@media (width < 48rem) {
  .open .list {
    display: none;
  }
}

@media (width >= 48rem) {
  .chat {
    grid-template-columns: clamp(17rem, 30vw, 24rem) minmax(0, 1fr);
  }

  .list {
    border-inline-end: 1px solid var(--line);
  }

  .none {
    display: grid;
    place-content: center;
  }
}
</style>
