<script setup lang="ts">
/** Nights that the reader was at and has not reviewed yet; nothing where there are none. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { itemsOf } from "@/api/pages";
import UnreviewedNight from "@/interactions/reviews/UnreviewedNight.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { ongoing } = defineProps<{
  /** Ids of nights that it is too early to ask about. */
  ongoing: string[];
}>();

const PAGE = 5;

const list = useInfiniteQuery({
  key: () => ["users", userId.value, "reviews", "missing"],
  query: ({ pageParam: offset }) => {
    const query = { reviewed: "false", eventStatus: "COMPLETED", limit: PAGE, offset } as const;
    const params = { path: { user_id: userId.value }, query };
    return body(interactions.GET("/users/{user_id}/participations", { params }));
  },
  initialPageParam: 0,
  getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  enabled: () => userId.value !== "",
});
const nights = computed(() => {
  const all = itemsOf(list.data.value, ({ eventId }) => eventId);
  return all.filter(({ eventId }) => !ongoing.includes(eventId));
});
</script>

<template>
  <section v-if="nights.length" class="stack" :aria-label="t('interactions.missingTitle')">
    <h2>{{ t("interactions.missingTitle") }}</h2>
    <ul class="stack small">
      <li v-for="night in nights" :key="night.eventId">
        <UnreviewedNight :event-id="night.eventId" />
      </li>
    </ul>
    <MoreButton :list="list" />
  </section>
</template>
