<script setup lang="ts">
/** Nights for the signed-in user, each with why it is there. */
import { useQuery } from "@pinia/colada";
import { body, events } from "@/api/client";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventCard from "@/events/EventCard.vue";
import { reason } from "@/events/home/reasons";
import LoadedData from "@/kit/components/LoadedData.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const PAGE = 12;
const feed = useQuery({
  key: () => ["events", "feed", userId.value],
  query: () => body(events.GET("/feed", { params: { query: { limit: PAGE } } })),
  // Whom one mutes, blocks or follows on other pages changes it.
  staleTime: 0,
});
const { data: known } = feed;
</script>

<template>
  <section v-if="!known || known.items.length" class="stack" :aria-label="t('feed.title')">
    <h2>{{ t("feed.title") }}</h2>
    <LoadedData :query="feed">
      <template #waiting><CardSkeletons :count="PAGE" /></template>
      <template #default="{ data }">
        <ul class="grid">
          <li v-for="event in data.items" :key="event.eventId">
            <EventCard :event="event" list="feed">
              <p v-for="one in event.reasons.slice(0, 1)" :key="one.code" class="small why">
                {{ reason(one) }}
              </p>
            </EventCard>
          </li>
        </ul>
      </template>
    </LoadedData>
  </section>
</template>

<style scoped>
.why {
  color: var(--accent);
}
</style>
