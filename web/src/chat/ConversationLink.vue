<script setup lang="ts">
/** A conversation list entry: the other user, the last message, its time and the unread count. */
import { computed } from "vue";
import { partnerOf, type Conversation } from "@/chat/queries";
import { formatTimeOrDay } from "@/chat/timestamps";
import { t } from "@/kit/language";
import { userId } from "@/users/session";
import UserAvatar from "@/users/UserAvatar.vue";

const { conversation, open = false } = defineProps<{
  conversation: Conversation;
  open?: boolean;
}>();

const partner = computed(() => partnerOf(conversation));
const lastMessage = computed(() =>
  conversation.lastMessage?.content ? conversation.lastMessage : null,
);
const preview = computed(() => {
  if (!lastMessage.value) return "";
  const { content, senderId } = lastMessage.value;
  return senderId === userId.value ? t("chat.ownPreview", { words: content }) : content;
});
const to = computed(() =>
  conversation.id
    ? { name: "chat", params: { id: conversation.id } }
    : { name: "chat", params: { id: "" }, query: { with: partner.value.id } },
);
</script>

<template>
  <RouterLink
    :id="`conversation-${conversation.id ?? partner.id}`"
    :to="to"
    :aria-current="open || undefined"
  >
    <UserAvatar :url="partner.avatar" />
    <span class="what">
      <strong class="excerpt">{{ partner.name || t("chat.deletedAccount") }}</strong>
      <span v-if="partner.username" class="quiet small excerpt"
        ><bdi>{{ `@${partner.username}` }}</bdi></span
      >
      <span class="quiet small excerpt">{{ preview }}</span>
    </span>
    <span class="when small">
      <time v-if="lastMessage" class="quiet" :datetime="lastMessage.timestamp">{{
        formatTimeOrDay(lastMessage.timestamp)
      }}</time>
      <span v-if="conversation.unreadCount" class="count">
        <span aria-hidden="true">{{ conversation.unreadCount }}</span>
        <span class="unseen">{{ t("unread", { count: conversation.unreadCount }) }}</span>
      </span>
    </span>
  </RouterLink>
</template>

<style scoped>
a {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto;
  gap: 0.75rem;
  align-items: center;
  padding: 0.6rem 0.75rem;
  border-radius: var(--radius);
  color: inherit;
  text-decoration: none;
}

a:hover,
a[aria-current] {
  background: var(--raised);
}

a[aria-current] {
  box-shadow: inset 3px 0 var(--accent);
}

.what > * {
  display: block;
}

.when {
  display: grid;
  justify-items: end;
  align-self: start;
  gap: 0.2rem;
}

.count {
  min-inline-size: 1.35rem;
  padding-inline: 0.35rem;
  border-radius: 999px;
  background: var(--lamp);
  color: var(--on-lamp);
  font-weight: 700;
  text-align: center;
}
</style>
