<script setup lang="ts">
/** Links to the check-in page for the organization's events that are on now or tonight. */
import { computed } from "vue";
import { useSearch } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { CHECK_IN_TIME_FILTERS } from "@/ticketing/check-in/checkInEvent";
import { userId } from "@/users/session";

const searches = CHECK_IN_TIME_FILTERS.map((when) =>
  useSearch(() => ({ organizationId: userId.value, when, limit: 3 })),
);
const events = computed(() => {
  const results = searches.flatMap(({ data }) => data.value?.pages[0]?.items ?? []);
  return [...new Map(results.map((event) => [event.eventId, event])).values()];
});
</script>

<template>
  <ul v-if="events.length" class="stack small">
    <li v-for="event in events" :key="event.eventId" class="panel row apart">
      <strong>{{ event.title }}</strong>
      <RouterLink
        :id="`door-${event.eventId}`"
        :to="{ name: 'verify', params: { id: 'next' }, query: { event: event.eventId } }"
        class="button main"
      >
        <AppIcon name="ticket" />{{ t("ticketing.letIn") }}
        <span class="unseen">– {{ event.title }}</span>
      </RouterLink>
    </li>
  </ul>
</template>
