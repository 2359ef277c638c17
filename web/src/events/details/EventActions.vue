<script setup lang="ts">
/** The action buttons of an event: like, share, add to calendar, and the organizer's tools. */
import { computed } from "vue";
import LeaveEvent from "@/events/invitations/LeaveEvent.vue";
import type { Event } from "@/events/queries";
import LikeButton from "@/interactions/LikeButton.vue";
import { shareLink } from "@/kit/clipboard";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { canForEvent } from "@/teams/acting";
import { selectedTeam, selectTeam } from "@/teams/memberships";
import { userId } from "@/users/session";

const { event } = defineProps<{ event: Event }>();

const isCreator = computed(() => event.creatorId === userId.value);
const mayEdit = computed(() => isCreator.value || event.collaboratorIds.includes(userId.value));

const mayEditForTeam = computed(() => {
  const team = selectedTeam.value;
  if (!team || ![event.creatorId, ...event.collaboratorIds].includes(team.organizationId))
    return false;
  return canForEvent("edit-events", event.eventId, team);
});

function share(): Promise<void> {
  return shareLink(location.origin + location.pathname, event.title ?? "");
}
</script>

<template>
  <div class="row small">
    <template v-if="event.status !== 'DRAFT' && !event.isHidden">
      <LikeButton :event-id="event.eventId" :title="event.title ?? ''" />
      <button type="button" class="button" @click="share">
        <AppIcon name="share" />{{ t("event.share") }}
      </button>
      <a :href="`/api/events/${event.eventId}/calendar`" class="button">
        <AppIcon name="calendar" />{{ t("event.calendar") }}
      </a>
    </template>
    <RouterLink
      v-if="(mayEdit || mayEditForTeam) && event.status !== 'COMPLETED'"
      :to="{ name: 'editEvent', params: { id: event.eventId } }"
      class="button"
      @click.capture="!mayEditForTeam && selectTeam(null)"
    >
      <AppIcon name="edit" />{{ t("edit") }}
    </RouterLink>
    <RouterLink
      v-if="mayEdit"
      :to="{ name: 'sales', params: { id: event.eventId } }"
      class="button"
      @click.capture="selectTeam(null)"
    >
      <AppIcon name="chart" />{{ t(isCreator ? "event.sales" : "ticketing.attendees") }}
    </RouterLink>
    <LeaveEvent v-if="mayEdit && !isCreator" :event-id="event.eventId" />
  </div>
</template>
