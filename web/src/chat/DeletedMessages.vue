<script setup lang="ts">
/** The recent messages that a chat partner has deleted, each with a button to report it. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, chat } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import { userId } from "@/users/session";

const { conversationId } = defineProps<{ conversationId: string }>();

const list = useInfiniteQuery({
  key: () => ["chat", "deleted messages", userId.value, conversationId],
  query: ({ pageParam }) => {
    const path = { user_id: userId.value, conversation_id: conversationId };
    const params = { path, query: { cursor: pageParam || undefined } };
    return body(
      chat.GET("/users/{user_id}/conversations/{conversation_id}/deleted-messages", { params }),
    );
  },
  initialPageParam: "",
  getNextPageParam: (page) => page.nextCursor ?? null,
  staleTime: 0,
});
const messages = computed(() => uniqueItems(list.data.value, ({ id }) => id));
</script>

<template>
  <p class="quiet small">{{ t("chat.deleted.hint") }}</p>
  <QueryResult :query="list">
    <ul v-if="messages.length" class="stack">
      <li v-for="message in messages" :key="message.id">
        <p class="row apart small">
          <span class="quiet">{{ formatDateTime(message.createdAt) }}</span>
          <ReportButton target-type="message" :target-id="message.id" />
        </p>
        <p v-if="message.content" class="text" dir="auto">{{ message.content }}</p>
        <p v-else class="quiet">{{ t("chat.messageDeleted") }}</p>
      </li>
    </ul>
    <p v-else role="status">{{ t("chat.deleted.none") }}</p>
    <LoadMoreButton :list="list" />
  </QueryResult>
</template>

<style scoped>
.text {
  white-space: pre-wrap;
  overflow-wrap: anywhere;
}
</style>
