<script setup lang="ts">
/** For an organization whose night it is: the shortest way to its door. */
import { computed } from "vue";
import { useSearch } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { DOOR_TIMES } from "@/ticketing/door/doorEvent";
import { userId } from "@/users/session";

const searches = DOOR_TIMES.map((when) =>
  useSearch(() => ({ organizationId: userId.value, when, limit: 3 })),
);
const nights = computed(() => {
  const found = searches.flatMap(({ data }) => data.value?.pages[0]?.items ?? []);
  return [...new Map(found.map((night) => [night.eventId, night])).values()];
});
</script>

<template>
  <ul v-if="nights.length" class="stack small">
    <li v-for="night in nights" :key="night.eventId" class="panel row apart">
      <strong>{{ night.title }}</strong>
      <RouterLink
        :id="`door-${night.eventId}`"
        :to="{ name: 'verify', params: { id: 'next' }, query: { event: night.eventId } }"
        class="button main"
      >
        <AppIcon name="ticket" />{{ t("ticketing.letIn") }}
        <span class="unseen">– {{ night.title }}</span>
      </RouterLink>
    </li>
  </ul>
</template>
