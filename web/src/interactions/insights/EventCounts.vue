<script setup lang="ts">
/** The organization's events, each with its total attendees, likes and reviews. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import { useEventCounts } from "@/interactions/insights/insights";
import StarRating from "@/interactions/StarRating.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";

const list = useEventCounts();
const events = computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId));
</script>

<template>
  <section class="stack" :aria-label="t('interactions.insightsEvents')">
    <h2>{{ t("interactions.insightsEvents") }}</h2>
    <QueryResult :query="list">
      <ul v-if="events.length" class="stack small">
        <li v-for="event in events" :key="event.eventId" class="panel row apart number">
          <RouterLink :to="{ name: 'event', params: { id: event.eventId } }" class="strong">
            {{ event.name || t("event.untitled") }}
          </RouterLink>
          <span class="row counts">
            <span>{{ t("interactions.guestsCount", { count: event.participants }) }}</span>
            <span>{{ t("interactions.guestsLikes", { count: event.likes }) }}</span>
            <span>{{ t("interactions.reviewCount", { count: event.totalReviews }) }}</span>
            <StarRating v-if="event.totalReviews" :rating="event.averageRating" />
          </span>
        </li>
      </ul>
      <EmptyNotice v-else :text="t('interactions.insightsNoEvents')">
        <RouterLink :to="{ name: 'newEvent' }" class="button main">{{
          t("nav.publish")
        }}</RouterLink>
      </EmptyNotice>
    </QueryResult>
    <LoadMoreButton :list="list" />
  </section>
</template>

<style scoped>
.counts {
  font-size: var(--step--1);
}
</style>
