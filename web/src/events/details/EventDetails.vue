<script setup lang="ts">
/** The content of the event page: flyer, tickets, line-up, venue, organizer and reviews. */
import { computed, useTemplateRef } from "vue";
import { exploreRoute } from "@/events/city";
import EventDescription from "@/events/description/EventDescription.vue";
import EntryRules from "@/events/details/EntryRules.vue";
import EventActions from "@/events/details/EventActions.vue";
import EventFacts from "@/events/details/EventFacts.vue";
import EventFlyer from "@/events/details/EventFlyer.vue";
import EventLineup from "@/events/details/EventLineup.vue";
import EventOrganizers from "@/events/details/EventOrganizers.vue";
import EventVenue from "@/events/details/EventVenue.vue";
import MoreEvents from "@/events/details/MoreEvents.vue";
import type { Event } from "@/events/queries";
import { tagName } from "@/events/tags";
import { usePageView } from "@/interactions/pageViews";
import FriendsGoing from "@/interactions/people/FriendsGoing.vue";
import EventReviews from "@/interactions/reviews/EventReviews.vue";
import { serverNow } from "@/kit/clock";
import DeferredContent from "@/kit/components/DeferredContent.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { parseUtc } from "@/kit/time";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import ReportButton from "@/moderation/reports/ReportButton.vue";
import VerifiedBadge from "@/moderation/verification/VerifiedBadge.vue";
import BuyPanel from "@/ticketing/buying/BuyPanel.vue";
import OwnTickets from "@/ticketing/buying/OwnTickets.vue";
import { userId } from "@/users/session";

const { event } = defineProps<{ event: Event }>();

usePageView(() => event);

// The organizers are rendered last. Until then, the end of the page may be in the viewport.
const organizers = useTemplateRef("organizers");
const title = computed(() => event.title || t("event.untitled"));
const notice = computed(() => {
  if (event.status === "CANCELLED") return t("event.cancelledNotice");
  if (event.status === "DRAFT") return t("event.draftNotice");
  if (event.status === "COMPLETED")
    return t(event.ongoing ? "event.ongoingNotice" : "event.endedNotice");
  return "";
});
const hasReviews = computed(
  () =>
    event.status === "COMPLETED" ||
    (event.status === "CANCELLED" && event.date && parseUtc(event.date) < new Date(serverNow())),
);
</script>

<template>
  <div class="stack large">
    <article class="event">
      <EventFlyer :key="event.poster ?? ''" :url="event.poster ?? ''" :title="title" />
      <div class="stack large">
        <header class="stack">
          <MeasureNotice v-if="event.isHidden" kind="hidden" :owner-id="event.creatorId" />
          <p v-if="notice" :class="['notice', { bad: event.status === 'CANCELLED' }]">
            {{ notice }}
          </p>
          <div class="stack small">
            <p class="row small">
              <span v-if="event.organizer" class="organizer">{{ event.organizer.name }}</span>
              <VerifiedBadge v-if="event.organizer" :organization-id="event.creatorId" compact />
              <span v-if="event.ongoing && !notice" class="chip ongoing">{{
                t("event.ongoing")
              }}</span>
              <span v-if="event.soldOut && !notice" class="chip">{{ t("ticketing.soldOut") }}</span>
              <span v-else-if="event.isFree && !notice" class="chip">{{ t("event.free") }}</span>
              <span v-if="event.minimumAge" class="chip">{{ event.minimumAge }}+</span>
              <span v-if="event.unlisted" class="chip">{{ t("event.unlisted") }}</span>
            </p>
            <PageTitle :title="title" />
          </div>
          <OwnTickets v-if="event.status !== 'CANCELLED'" :event-id="event.eventId" />
          <EventFacts :event="event" />
          <EventActions :event="event" />
        </header>
        <DeferredContent>
          <BuyPanel
            v-if="!event.isHidden && (event.status === 'PUBLISHED' || event.status === 'DRAFT')"
            :event="event"
          />
          <DeferredContent>
            <EventLineup v-if="event.lineup?.length" :lineup="event.lineup" />
            <section
              v-if="event.description || event.tags?.length"
              class="stack"
              :aria-label="t('event.about')"
            >
              <h2>{{ t("event.about") }}</h2>
              <EventDescription v-if="event.description" :text="event.description" />
              <ul v-if="event.tags?.length" class="row small" :aria-label="t('filter.tags')">
                <li v-for="tag in event.tags" :key="tag">
                  <RouterLink :to="exploreRoute({ tags: tag })" class="chip">
                    {{ tagName(tag) }}
                  </RouterLink>
                </li>
              </ul>
            </section>
            <EntryRules :event="event" />
            <DeferredContent>
              <EventVenue v-if="event.location" :event="event" />
              <FriendsGoing
                v-if="event.status !== 'DRAFT' && !event.isHidden"
                :event-id="event.eventId"
              />
              <EventReviews v-if="hasReviews && !event.isHidden" :event="event" />
              <EventOrganizers ref="organizers" :event="event" />
              <p v-if="event.status !== 'DRAFT' && event.creatorId !== userId">
                <ReportButton target-type="event" :target-id="event.eventId" />
              </p>
            </DeferredContent>
          </DeferredContent>
        </DeferredContent>
      </div>
    </article>
    <MoreEvents v-if="event.organizer && organizers" :event="event" :organizer="event.organizer" />
  </div>
</template>

<style scoped>
.event {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 1.25rem;
}

.organizer {
  color: var(--accent);
  font-weight: 700;
  letter-spacing: 0.08em;
  text-transform: uppercase;
  overflow-wrap: anywhere;
}

.ongoing {
  color: var(--good);
  font-weight: 650;
}

@media (width >= 48rem) {
  .event {
    grid-template-columns: minmax(0, 5fr) minmax(0, 6fr);
    gap: clamp(2rem, 4vw, 4rem);
  }

  h1 {
    font-size: clamp(2.4rem, 4.2vw, 3.75rem);
    line-height: 1.02;
  }
}
</style>
