<script setup lang="ts">
/** The next events of the same organizer. They load when the user scrolls near them. */
import { computed, useTemplateRef } from "vue";
import EventCard from "@/events/EventCard.vue";
import { useSearch, type Event } from "@/events/queries";
import { t } from "@/kit/language";
import { useHasBeenVisible } from "@/kit/viewport";

const COUNT = 4;

const { event, organizer } = defineProps<{
  event: Event;
  organizer: NonNullable<Event["organizer"]>;
}>();

const isNear = useHasBeenVisible(useTemplateRef("anchor"), "50%");
const { data, isLoading } = useSearch(
  () => ({
    organizationId: organizer.userId,
    status: ["PUBLISHED"],
    sortBy: "date",
    sortOrder: "asc",
    limit: COUNT + 1,
  }),
  () => isNear.value,
);
const others = computed(() =>
  data.value?.pages[0]?.items
    .filter(({ eventId, unlisted }) => !unlisted && eventId !== event.eventId)
    .slice(0, COUNT),
);
const title = computed(() => t("event.moreFrom", { name: organizer.name }));
</script>

<template>
  <section v-if="others?.length" class="stack" :aria-label="title">
    <header class="row apart">
      <h2>{{ title }}</h2>
      <RouterLink :to="{ name: 'user', params: { id: organizer.userId } }">
        {{ t("all") }}<span class="unseen"> – {{ title }}</span>
      </RouterLink>
    </header>
    <ul class="grid">
      <li v-for="other in others" :key="other.eventId"><EventCard :event="other" /></li>
    </ul>
  </section>
  <div v-else-if="!data" ref="anchor" :aria-busy="isLoading" />
</template>
