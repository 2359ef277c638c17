<script setup lang="ts">
/** Events that the user attended but has not reviewed. Hidden if there are none. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import UnreviewedEvent from "@/interactions/reviews/UnreviewedEvent.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { ongoing } = defineProps<{
  /** The IDs of ongoing events, which are left out of the list. */
  ongoing: string[];
}>();

const PAGE_SIZE = 5;

const list = useInfiniteQuery({
  key: () => ["users", userId.value, "reviews", "missing"],
  query: ({ pageParam: offset }) => {
    const query = {
      reviewed: "false",
      eventStatus: "COMPLETED",
      limit: PAGE_SIZE,
      offset,
    } as const;
    const params = { path: { user_id: userId.value }, query };
    return body(interactions.GET("/users/{user_id}/participations", { params }));
  },
  initialPageParam: 0,
  getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  enabled: () => userId.value !== "",
});
const unreviewed = computed(() => {
  const participations = uniqueItems(list.data.value, ({ eventId }) => eventId);
  return participations.filter(({ eventId }) => !ongoing.includes(eventId));
});
</script>

<template>
  <section v-if="unreviewed.length" class="stack" :aria-label="t('interactions.unreviewedTitle')">
    <h2>{{ t("interactions.unreviewedTitle") }}</h2>
    <ul class="stack small">
      <li v-for="participation in unreviewed" :key="participation.eventId">
        <UnreviewedEvent :event-id="participation.eventId" />
      </li>
    </ul>
    <LoadMoreButton :list="list" />
  </section>
</template>
