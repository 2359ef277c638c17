<script setup lang="ts">
/** The user's offers and waiting lists for all events. Hidden if there are none. */
import { computed } from "vue";
import EventDay from "@/events/EventDay.vue";
import { t } from "@/kit/language";
import { useActiveEntries } from "@/ticketing/waiting-list/queries";
import WaitingListEntry from "@/ticketing/waiting-list/WaitingListEntry.vue";

/** Offers expire, so the tickets page shows them above the tickets, and the other entries below. */
const { status } = defineProps<{ status: "offered" | "waiting" }>();

const allEntries = useActiveEntries();
const entries = computed(() => allEntries.value.filter((entry) => entry.status === status));
const title = computed(() => t(status === "offered" ? "waitingList.offers" : "waitingList.own"));

function focusPageTitle(): void {
  document.querySelector("h1")?.focus({ preventScroll: true });
}
</script>

<template>
  <section v-if="entries.length" class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <WaitingListEntry
      v-for="entry in entries"
      :key="entry.id"
      :entry="entry"
      :after-leave="focusPageTitle"
    >
      <h3>
        <RouterLink :to="{ name: 'event', params: { id: entry.eventId } }">
          {{ entry.eventTitle ?? t("event.untitled") }}
        </RouterLink>
      </h3>
      <EventDay :event-id="entry.eventId" />
    </WaitingListEntry>
  </section>
</template>

<style scoped>
h3 a {
  color: inherit;
}
</style>
