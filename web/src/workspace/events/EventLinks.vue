<script setup lang="ts">
/** The organizer's shortcuts for an event in a list. The slot adds further links. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { acting, can, canForAllEvents, organizerId } from "@/teams/acting";
import DuplicateButton from "@/workspace/events/DuplicateButton.vue";
import { checkInRoute } from "@/workspace/events/ownEvents";
import { editTask } from "@/workspace/events/tasks";

const { event } = defineProps<{ event: Event }>();

const isSuspended = useIsOrganizerSuspended();
const edit = computed(() => editTask(event, isSuspended.value));
</script>

<template>
  <div class="row small" role="group" :aria-label="event.title || t('event.untitled')">
    <slot />
    <RouterLink
      v-if="can('check-in') && (event.status === 'PUBLISHED' || event.ongoing)"
      :to="checkInRoute(event)"
      class="chip"
      >{{ t("ticketing.scanTickets") }}</RouterLink
    >
    <!-- The public page does not act for a team, so it cannot show a draft to a member. -->
    <RouterLink v-if="!acting || event.status !== 'DRAFT'" :to="eventRoute(event)" class="chip">{{
      t("workspace.viewEvent")
    }}</RouterLink>
    <RouterLink v-if="edit" :to="edit.to" class="chip">{{ t(edit.label) }}</RouterLink>
    <RouterLink
      v-if="event.seriesId && event.creatorId === organizerId && canForAllEvents('read-events')"
      :to="{ name: 'organizerSeries', params: { id: event.seriesId } }"
      class="chip"
      >{{ t("series.manage") }}</RouterLink
    >
    <DuplicateButton :event="event" />
  </div>
</template>
