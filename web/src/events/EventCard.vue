<script setup lang="ts">
/** An event card with the poster, date, title and venue. */
import { computed } from "vue";
import EventPoster from "@/events/EventPoster.vue";
import { formatVenue, type Event } from "@/events/queries";
import LikeButton from "@/interactions/LikeButton.vue";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";

const {
  event,
  first = false,
  list = "event",
  // The default suits the grid, where cards are horizontal on phones.
  sizes = "(width < 33rem) 35vw, 18rem",
} = defineProps<{
  event: Event;
  first?: boolean;
  /** A prefix that keeps the link's ID unique if the event appears in several lists. */
  list?: string;
  /** The `sizes` attribute of the poster image. */
  sizes?: string;
}>();
const title = computed(() => event.title || t("event.untitled"));
</script>

<template>
  <article>
    <EventPoster :url="event.poster ?? ''" :sizes="sizes" :first="first" />
    <p v-if="event.date" class="stub">{{ formatDay(event) }}</p>
    <div class="row apart text">
      <div>
        <h3>
          <RouterLink
            :id="`${list}-${event.eventId}`"
            :to="{ name: 'event', params: { id: event.eventId } }"
          >
            {{ title }}
          </RouterLink>
        </h3>
        <p class="quiet small">
          {{ [formatTimeRange(event), formatVenue(event)].filter(Boolean).join(" · ") }}
        </p>
        <p v-if="event.status === 'CANCELLED'" class="small bad">{{ t("event.cancelled") }}</p>
        <p v-else-if="event.ongoing" class="small now">{{ t("event.ongoing") }}</p>
        <p v-else-if="event.isFree && event.status === 'PUBLISHED'" class="small">
          {{ t("event.free") }}
        </p>
        <slot />
      </div>
      <LikeButton v-if="event.status !== 'DRAFT'" :event-id="event.eventId" :title="title" />
    </div>
  </article>
</template>

<style scoped>
article {
  position: relative;
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: var(--gap-small);
  content-visibility: auto;
  contain-intrinsic-size: auto 26rem;
}

.stub {
  position: absolute;
  inset-block-start: 0.75rem;
  inset-inline-start: 0;
  padding-block: 0.3rem;
  padding-inline: 0.7rem 0.9rem;
  background: var(--lamp);
  color: var(--on-lamp);
  font: 700 var(--step--1) / 1.3 var(--display);
  mask: radial-gradient(circle 0.35rem at var(--torn, 100%) 50%, transparent 98%, black) 0 0;
}

.stub:dir(rtl) {
  --torn: 0%;
}

.text {
  flex-wrap: nowrap;
  align-items: start;
}

.text > div {
  min-inline-size: 0;
}

h3 {
  font-size: var(--step-1);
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

.text button {
  z-index: 1;
}

/* Use a horizontal card layout on phones, so that several cards fit on the screen. */
@media (width < 33rem) {
  .grid article {
    grid-template-columns: 35% minmax(0, 1fr);
    contain-intrinsic-size: auto 10rem;
  }

  .grid .stub {
    max-inline-size: 35%;
  }

  .text {
    gap: var(--gap-small);
  }
}

.bad {
  color: var(--bad);
  font-weight: 650;
}

.now {
  color: var(--good);
  font-weight: 650;
}
</style>
