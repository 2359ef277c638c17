<script setup lang="ts">
/** The user's conversations, most recent first. Searching by name also suggests new recipients. */
import { computed, ref } from "vue";
import { useDebounced } from "@/api/debounce";
import ConversationLink from "@/chat/ConversationLink.vue";
import { useConversations } from "@/chat/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { isOrganization } from "@/users/session";

const { openId } = defineProps<{ openId: string }>();

const searchText = ref("");
const name = useDebounced(searchText);
const list = useConversations(() => name.value);
const conversations = computed(() => list.data.value?.pages.flatMap((page) => page.items) ?? []);
const existing = computed(() => conversations.value.filter((conversation) => conversation.id));
const suggestions = computed(() => conversations.value.filter((conversation) => !conversation.id));
const emptyText = computed(() => {
  if (name.value) return t("chat.noResults", { name: name.value });
  return t(isOrganization.value ? "chat.emptyOrganizer" : "chat.empty");
});
</script>

<template>
  <section class="conversations" :aria-label="t('chat.conversations')">
    <input
      v-model="searchText"
      type="search"
      autocomplete="off"
      :aria-label="t('chat.search')"
      :placeholder="t('chat.search')"
    />
    <QueryResult :query="list">
      <ul v-if="existing.length" class="links">
        <li v-for="conversation in existing" :key="conversation.id ?? ''">
          <ConversationLink :conversation="conversation" :open="conversation.id === openId" />
        </li>
      </ul>
      <template v-if="suggestions.length">
        <h2>{{ t("chat.newConversation") }}</h2>
        <ul class="links">
          <li
            v-for="conversation in suggestions"
            :key="conversation.organization.id + conversation.member.id"
          >
            <ConversationLink :conversation="conversation" />
          </li>
        </ul>
      </template>
      <EmptyNotice v-if="!conversations.length" :text="emptyText">
        <RouterLink v-if="!name && !isOrganization" :to="{ name: 'explore' }" class="button">
          {{ t("nav.explore") }}
        </RouterLink>
      </EmptyNotice>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </section>
</template>

<style scoped>
.conversations {
  display: grid;
  align-content: start;
  gap: var(--gap-small);
  padding: 0.75rem;
  overflow-y: auto;
}

.links {
  padding: 0;
}

h2 {
  margin-block-start: var(--gap-small);
  padding-inline: 0.75rem;
  font-size: var(--step--1);
  color: var(--quiet);
}
</style>
