<script setup lang="ts">
/** The event page, with details, tickets, attendees and reviews. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import EventActions from "@/events/details/EventActions.vue";
import EventFacts from "@/events/details/EventFacts.vue";
import EventPoster from "@/events/EventPoster.vue";
import PlaceMap from "@/events/map/PlaceMap.vue";
import { useEvent } from "@/events/queries";
import { tagName } from "@/events/tags";
import FriendsGoing from "@/interactions/people/FriendsGoing.vue";
import EventReviews from "@/interactions/reviews/EventReviews.vue";
import DeferredContent from "@/kit/components/DeferredContent.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { parseUtc } from "@/kit/time";
import BuyPanel from "@/ticketing/buying/BuyPanel.vue";

const route = useRoute();
const id = computed(() => String(route.params.id));
const event = useEvent(() => id.value);
</script>

<template>
  <div class="page">
    <QueryResult v-slot="{ data }" :query="event" page>
      <article class="event">
        <EventPoster
          :url="data.poster ?? ''"
          sizes="(width < 40rem) 100vw, 30rem"
          first
          class="poster"
        />
        <div class="stack large">
          <header class="stack">
            <p v-if="data.status === 'CANCELLED'" class="notice bad">
              {{ t("event.cancelledLong") }}
            </p>
            <p v-else-if="data.status === 'DRAFT'" class="notice">{{ t("event.draftLong") }}</p>
            <p v-else-if="data.status === 'COMPLETED'" class="notice">
              {{ t(data.ongoing ? "event.ongoingLong" : "event.overLong") }}
            </p>
            <p v-else-if="data.ongoing" class="notice">{{ t("event.ongoing") }}</p>
            <PageTitle :title="data.title || t('event.untitled')" />
            <EventFacts :event="data" />
            <EventActions :event="data" />
          </header>
          <DeferredContent>
            <BuyPanel v-if="data.status === 'PUBLISHED' || data.status === 'DRAFT'" :event="data" />
            <DeferredContent>
              <section v-if="data.description" class="stack" :aria-label="t('event.about')">
                <h2>{{ t("event.about") }}</h2>
                <p class="prose">{{ data.description }}</p>
              </section>
              <ul v-if="data.tags?.length" class="row small tags" :aria-label="t('filter.tags')">
                <li v-for="tag in data.tags" :key="tag">
                  <RouterLink :to="{ name: 'explore', query: { tags: tag } }" class="chip">{{
                    tagName(tag)
                  }}</RouterLink>
                </li>
              </ul>
              <PlaceMap :event="data" />
              <DeferredContent>
                <FriendsGoing v-if="data.status !== 'DRAFT'" :event-id="id" />
                <EventReviews
                  v-if="
                    data.status === 'COMPLETED' ||
                    (data.status === 'CANCELLED' && data.date && parseUtc(data.date) < new Date())
                  "
                  :event="data"
                /> </DeferredContent></DeferredContent
          ></DeferredContent>
        </div>
      </article>
    </QueryResult>
  </div>
</template>

<style scoped>
/* Limit the poster's height so that the event details are visible on a phone without scrolling. */
.poster {
  max-block-size: 45dvh;
  margin-block-end: var(--gap);
}

@media (width >= 40rem) {
  .event {
    display: grid;
    grid-template-columns: minmax(0, 2fr) minmax(0, 3fr);
    gap: var(--gap-large);
  }

  .poster {
    max-block-size: none;
    position: sticky;
    inset-block-start: calc(var(--header) + 1.5rem);
  }
}
</style>
