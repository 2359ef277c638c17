<script setup lang="ts">
/** A badge with the number of unread messages or notifications. Hidden at zero. */
import { useQuery } from "@pinia/colada";
import { body, chat, notifications } from "@/api/client";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { of } = defineProps<{ of: "chat" | "notifications" }>();

async function fetchUnreadCount(): Promise<number> {
  if (of === "notifications") {
    const query = { limit: 1 };
    return (await body(notifications.GET("/v2/notifications", { params: { query } }))).unreadCount;
  }
  const path = { user_id: userId.value };
  return (await body(chat.GET("/users/{user_id}/unread/count", { params: { path } }))).unreadCount;
}

const { data: unread } = useQuery({
  key: () => [of, "unread", userId.value],
  query: fetchUnreadCount,
  enabled: () => userId.value !== "",
});
</script>

<template>
  <span v-if="unread" class="number">
    <span aria-hidden="true">{{ unread > 99 ? "99+" : unread }}</span>
    <span class="unseen">{{ t("unread", { count: unread }) }}</span>
  </span>
</template>

<style scoped>
.number {
  min-inline-size: 1.35rem;
  padding: 0.1rem 0.35rem;
  border-radius: 999px;
  background: var(--lamp);
  color: var(--on-lamp);
  font-size: 0.75rem;
  font-weight: 700;
  line-height: 1.15rem;
  text-align: center;
}
</style>
