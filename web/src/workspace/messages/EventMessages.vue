<script setup lang="ts">
/** The form for a message to an event's ticket holders, and the messages sent so far. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { useIsOrganizerSuspended } from "@/moderation/status";
import type { OrganizedEvent } from "@/workspace/eventFilter";
import MessageCard from "@/workspace/messages/MessageCard.vue";
import MessageForm from "@/workspace/messages/MessageForm.vue";

const { event } = defineProps<{ event: OrganizedEvent }>();

const PAGE_SIZE = 10;

const list = useInfiniteQuery({
  key: ["ticketing", "messages", event.eventId],
  query: ({ pageParam }) => {
    const params = {
      path: { event_id: event.eventId },
      query: { limit: PAGE_SIZE, cursor: pageParam || undefined },
    };
    return body(ticketing.GET("/events/{event_id}/messages", { params }));
  },
  initialPageParam: "",
  getNextPageParam: (page) => page.nextCursor ?? null,
});
const messages = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const firstPage = computed(() => list.data.value?.pages[0]);
const restriction = computed(() => {
  if (!firstPage.value?.recipientCount) return t("messages.noRecipients");
  const { limitedUntil } = firstPage.value;
  return limitedUntil ? t("messages.limited", { time: formatDateTime(limitedUntil) }) : "";
});
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <QueryResult :query="list">
    <p v-if="firstPage?.isClosed" class="notice">{{ t("messages.closed") }}</p>
    <p v-else-if="isSuspended" class="quiet">{{ t("moderation.error.account-suspended") }}</p>
    <MessageForm
      v-else
      :event="event"
      :recipient-count="firstPage?.recipientCount ?? 0"
      :restriction="restriction"
      @refresh="list.refetch()"
    />
    <section v-if="messages.length" class="stack" :aria-label="t('messages.history')">
      <h2>{{ t("messages.history") }}</h2>
      <ul class="stack">
        <li v-for="message in messages" :key="message.id">
          <MessageCard :subject="message.subject" :text="message.text">
            <p class="quiet small">
              {{ formatDateTime(message.createdAt) }} ·
              {{ t("messages.recipients", { count: message.recipientCount }) }}
            </p>
          </MessageCard>
        </li>
      </ul>
      <LoadMoreButton :list="list" />
    </section>
  </QueryResult>
</template>

<style scoped>
h2 {
  margin-block-start: 1rem;
  font-size: var(--step-1);
}
</style>
