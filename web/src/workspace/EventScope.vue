<script setup lang="ts">
/** Renders an event selector, and its slot for the selected event. The default is the next event. */
import { computed } from "vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import {
  useOrganizedEvents,
  useQueryParameter,
  type OrganizedEvent,
} from "@/workspace/eventFilter";
import CreateEventLink from "@/workspace/events/CreateEventLink.vue";
import EventSelect from "@/workspace/EventSelect.vue";

const { withCoHosted } = defineProps<{ withCoHosted?: boolean }>();
defineSlots<{ default(props: { event: OrganizedEvent }): unknown }>();

const { query, events } = useOrganizedEvents({ withCoHosted });
const eventId = useQueryParameter("event");
// An unknown ID selects nothing, because a fallback could send a message to the wrong audience.
const selected = computed(() =>
  events.value.find((event) => !eventId.value || event.eventId === eventId.value),
);
</script>

<template>
  <QueryResult :query="query">
    <EmptyNotice v-if="!events.length" :text="t('eventFilter.empty')">
      <CreateEventLink />
    </EmptyNotice>
    <div v-else class="stack">
      <EventSelect
        :model-value="selected?.eventId ?? ''"
        :events="events"
        @update:model-value="eventId = $event"
      >
        <option v-if="!selected" value="" disabled>{{ t("eventFilter.choose") }}</option>
      </EventSelect>
      <slot v-if="selected" :event="selected" />
    </div>
  </QueryResult>
</template>
