<script setup lang="ts">
/** Events recommended to the signed-in user, each with the reason for the recommendation. */
import { useQuery } from "@pinia/colada";
import { body, events } from "@/api/client";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventCard from "@/events/EventCard.vue";
import { reasonLabel } from "@/events/home/reasons";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const PAGE_SIZE = 12;
const feed = useQuery({
  key: () => ["events", "feed", userId.value],
  query: () => body(events.GET("/feed", { params: { query: { limit: PAGE_SIZE } } })),
  // Always refetch, because muting, blocking or following on other pages changes the feed.
  staleTime: 0,
});
const { data: feedPage } = feed;
</script>

<template>
  <section v-if="!feedPage || feedPage.items.length" class="stack" :aria-label="t('feed.title')">
    <h2>{{ t("feed.title") }}</h2>
    <QueryResult :query="feed">
      <template #waiting><CardSkeletons :count="PAGE_SIZE" /></template>
      <template #default="{ data }">
        <ul class="grid">
          <li v-for="event in data.items" :key="event.eventId">
            <EventCard :event="event" list="feed">
              <p v-for="reason in event.reasons.slice(0, 1)" :key="reason.code" class="small why">
                {{ reasonLabel(reason) }}
              </p>
            </EventCard>
          </li>
        </ul>
      </template>
    </QueryResult>
  </section>
</template>

<style scoped>
.why {
  color: var(--accent);
}
</style>
