<script setup lang="ts">
/** An organization's upcoming or past events. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import CardSkeletons from "@/events/CardSkeletons.vue";
import EventGrid from "@/events/EventGrid.vue";
import { useSearch } from "@/events/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { userId } from "@/users/session";

const { id, status, title } = defineProps<{
  id: string;
  status: "PUBLISHED" | "COMPLETED";
  title: string;
}>();
const isSuspended = useIsOrganizerSuspended();

function useEvents(eventStatus: typeof status) {
  const list = useSearch(() => ({
    organizationId: id,
    status: [eventStatus],
    sortBy: "date",
    sortOrder: eventStatus === "PUBLISHED" ? "asc" : "desc",
    limit: 8,
  }));
  return {
    list,
    // The organization's own search includes unlisted events, which its profile never shows.
    items: computed(() =>
      uniqueItems(list.data.value, ({ eventId }) => eventId).filter(({ unlisted }) => !unlisted),
    ),
  };
}

const { list: query, items } = useEvents(status);
// An event can be COMPLETED while it is still ongoing. List such events as upcoming.
const { items: completed } = useEvents("COMPLETED");
const events = computed(() => [
  ...completed.value.filter(({ ongoing }) => ongoing && status === "PUBLISHED"),
  ...items.value.filter(({ ongoing }) => !ongoing || status === "PUBLISHED"),
]);
const isHidden = computed(
  () => status === "COMPLETED" && query.status.value === "success" && !events.value.length,
);
</script>

<template>
  <section v-if="!isHidden" class="stack" :aria-label="title">
    <h2>{{ title }}</h2>
    <QueryResult :query="query">
      <template #waiting><CardSkeletons :count="4" /></template>
      <template #default>
        <EventGrid v-if="events.length" :events="events" />
        <EmptyNotice v-else :text="t('users.noEvents')">
          <RouterLink
            v-if="id === userId && status === 'PUBLISHED' && !isSuspended"
            :to="{ name: 'newEvent' }"
            class="button main"
          >
            {{ t("nav.publish") }}
          </RouterLink>
        </EmptyNotice>
      </template>
    </QueryResult>
    <LoadMoreButton :list="query" />
  </section>
</template>
