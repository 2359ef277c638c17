<script setup lang="ts">
/** Conversations and the open one: side by side, on phones one after the other. */
import { computed, nextTick, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import ConversationList from "@/chat/ConversationList.vue";
import ConversationThread from "@/chat/ConversationThread.vue";
import { partnerOf, useConversation, useConversationWith, type Party } from "@/chat/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { useUser } from "@/users/queries";

const route = useRoute();
const router = useRouter();
const id = computed(() => String(route.params.id ?? ""));
const strangerId = computed(() => (id.value ? "" : String(route.query.with ?? "")));
const eventId = computed(() => String(route.query.event ?? ""));
const isOpen = computed(() => Boolean(id.value || strangerId.value));

const conversation = useConversation(() => id.value);
const known = useConversationWith(() => strangerId.value);
const stranger = useUser(() => strangerId.value);

const partner = computed<Party | undefined>(() => {
  if (id.value) return conversation.data.value && partnerOf(conversation.data.value);
  const user = stranger.data.value;
  return known.data.value !== undefined && user
    ? { id: strangerId.value, username: user.account.username, ...user.profile }
    : undefined;
});
/** The next message is about nothing again, unless it says so. */
function forgetEvent(): void {
  if (eventId.value) void router.replace({ query: { ...route.query, event: undefined } });
}

watch(known.data, (found) => {
  if (!found || !strangerId.value) return;
  const query = { event: eventId.value || undefined };
  void router.replace({ name: "chat", params: { id: found }, query });
});

// On phones the open conversation takes the place of the list, which has the focus again after it.
watch(id, async (_now, before) => {
  await nextTick();
  if (!isOpen.value && before) document.getElementById(`conversation-${before}`)?.focus();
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
      :conversation-id="id || (known.data.value ?? '')"
      :event-id="eventId"
      @sent="forgetEvent"
    />
    <div v-else-if="isOpen" class="page">
      <LoadedData v-if="id" :query="conversation" />
      <LoadedData v-else-if="known.error.value" :query="known" />
      <LoadedData v-else :query="stranger" />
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
