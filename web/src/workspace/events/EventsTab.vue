<script setup lang="ts">
/** The organization's upcoming events, drafts or past events. */
import { computed } from "vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import EventList from "@/workspace/events/EventList.vue";
import { TAB_FILTERS, useOwnEvents, without } from "@/workspace/events/ownEvents";

const { tab } = defineProps<{ tab: keyof typeof TAB_FILTERS }>();

const { list, events: results } = useOwnEvents(TAB_FILTERS[tab]);
// An event without an end time is COMPLETED from its start, but belongs under upcoming events.
const { events: ongoing } = useOwnEvents({ when: "now" });
const events = computed(() => [
  ...(tab === "upcoming" ? ongoing.value : []),
  ...without(results.value, ongoing.value),
]);
</script>

<template>
  <div class="stack">
    <QueryResult :query="list">
      <EventList v-if="events.length" :events="events" />
      <EmptyNotice v-else class="panel" :text="t(`workspace.empty.${tab}`)" />
    </QueryResult>
    <LoadMoreButton :list="list" />
  </div>
</template>
