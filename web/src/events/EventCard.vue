<script setup lang="ts">
/** An event card with the flyer, date, title, venue, organizer, genre and price. */
import { computed } from "vue";
import EventPoster from "@/events/EventPoster.vue";
import { priceLabel } from "@/events/priceLabel";
import { useGenres, type Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import { eventRoute } from "@/events/routes";
import { tagName } from "@/events/tags";
import LikeButton from "@/interactions/LikeButton.vue";
import { t } from "@/kit/language";
import type { LinkSource } from "@/kit/saleSource";
import { formatDay, formatTimeRange } from "@/kit/time";
import { usePassedOnCode } from "@/ticketing/buying/promotion";

const {
  event,
  first = false,
  list = "event",
  source = undefined,
  // The default suits the grid, where cards are horizontal on phones.
  sizes = "(width < 33rem) 35vw, 18rem",
} = defineProps<{
  event: Event;
  first?: boolean;
  /** A prefix that keeps the link's ID unique if the event appears in several lists. */
  list?: string;
  /** The source of a sale that starts with this card. */
  source?: LinkSource;
  /** The `sizes` attribute of the poster image. */
  sizes?: string;
}>();
const code = usePassedOnCode();
const title = computed(() => event.title || t("event.untitled"));
const price = computed(() => priceLabel(event));
const { genres } = useGenres();
/** The first music genre, or the first tag of an event without one, such as a dinner. */
const genre = computed(() => {
  if (!genres.value) return undefined;
  return event.tags?.find((tag) => genres.value?.includes(tag)) ?? event.tags?.[0];
});
</script>

<template>
  <article>
    <EventPoster :url="event.poster ?? ''" :sizes="sizes" :first="first" />
    <div class="details small">
      <h3>
        <RouterLink
          :id="`${list}-${event.eventId}`"
          :to="{ ...eventRoute(event), query: { code, source } }"
        >
          {{ title }}
        </RouterLink>
      </h3>
      <p v-if="event.date" class="date strong">
        <span v-if="event.ongoing" class="ongoing">{{ t("event.ongoing") }}</span>
        <span v-else>{{ formatDay(event) }}</span> · <span>{{ formatTimeRange(event) }}</span>
      </p>
      <p class="excerpt">{{ formatVenue(event) }}</p>
      <p v-if="event.organizer" class="quiet excerpt">
        {{ t("card.organizer", { name: event.organizer.name }) }}
      </p>
      <div class="summary">
        <p class="row small">
          <strong v-if="event.status === 'CANCELLED'" class="unavailable">
            {{ t("event.cancelled") }}
          </strong>
          <strong v-else-if="price" :class="{ unavailable: event.soldOut }">{{ price }}</strong>
          <span v-if="genre" class="genre quiet excerpt">{{ tagName(genre) }}</span>
        </p>
        <LikeButton v-if="event.status !== 'DRAFT'" :event-id="event.eventId" :title="title" />
      </div>
      <slot />
    </div>
  </article>
</template>

<style scoped>
article {
  position: relative;
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  align-items: start;
  gap: 0.75rem;
  content-visibility: auto;
  contain-intrinsic-size: auto 27rem;
}

h3 {
  margin-block-end: 0.3rem;
  font-size: 1.125rem;
  line-height: 1.2;
}

h3 a {
  color: inherit;
  text-decoration: none;
}

/* Stretch the link over the whole card. */
h3 a::after {
  content: "";
  position: absolute;
  inset: 0;
}

h3 a:hover {
  text-decoration: underline;
}

.date {
  color: var(--accent);
}

.date span {
  display: inline-block;
}

.ongoing {
  color: var(--good);
}

.summary {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  align-items: center;
}

.summary p {
  flex-wrap: nowrap;
}

.summary strong {
  flex: none;
}

.summary .button {
  border: 0;
  z-index: 1;
  outline-offset: -3px;
}

.genre {
  padding-inline: 0.55rem;
  border: 1px solid var(--line);
  border-radius: 999px;
  font-size: 0.8125rem;
}

.unavailable {
  color: var(--bad);
}

/* Use a horizontal card layout on phones, so that several cards fit on the screen. */
@media (width < 33rem) {
  .grid article {
    grid-template-columns: 35% minmax(0, 1fr);
    contain-intrinsic-size: auto 10rem;
  }
}
</style>
