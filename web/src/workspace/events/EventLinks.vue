<script setup lang="ts">
/** The organizer's actions on an event. The slot adds further links. */
import { useDuplicate } from "@/events/editor/actions/duplicate";
import type { Event } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import { t } from "@/kit/language";
import { acting, can, canForAllEvents } from "@/teams/acting";
import { checkInRoute } from "@/workspace/events/ownEvents";

const { event } = defineProps<{ event: Event }>();

const { mutate: duplicate, isLoading } = useDuplicate();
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
    <RouterLink
      v-if="can('edit-events') && ['DRAFT', 'PUBLISHED'].includes(event.status)"
      :to="{ name: 'editEvent', params: { id: event.eventId } }"
      class="chip"
      >{{ t("edit") }}</RouterLink
    >
    <button
      v-if="canForAllEvents('edit-events')"
      type="button"
      class="chip"
      :aria-disabled="isLoading"
      @click="!isLoading && duplicate(event)"
    >
      {{ t("editor.duplicate") }}
    </button>
  </div>
</template>

<style scoped>
[aria-disabled="true"] {
  opacity: 0.55;
}
</style>
