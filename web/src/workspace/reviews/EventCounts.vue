<script setup lang="ts">
/** The organization's events, each with its likes and reviews. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import StarRating from "@/interactions/StarRating.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useEventCounts } from "@/workspace/reports/queries";

const list = useEventCounts();
const events = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
</script>

<template>
  <section class="stack" :aria-label="t('workspace.byEvent')">
    <h2>{{ t("workspace.byEvent") }}</h2>
    <QueryResult :query="list">
      <ul v-if="events.length" class="stack small">
        <li v-for="event in events" :key="event.eventId" class="panel stack small number">
          <RouterLink :to="{ name: 'event', params: { id: event.eventId } }" class="strong">
            {{ event.name || t("event.untitled") }}
          </RouterLink>
          <span class="row counts">
            <span>{{ t("interactions.likeCount", { count: event.likes }) }}</span>
            <span>{{ t("interactions.reviewCount", { count: event.totalReviews }) }}</span>
            <StarRating v-if="event.totalReviews" :rating="event.averageRating" />
          </span>
        </li>
      </ul>
      <p v-else class="quiet">{{ t("workspace.noPublishedEvents") }}</p>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </section>
</template>

<style scoped>
.counts {
  font-size: var(--step--1);
}
</style>
