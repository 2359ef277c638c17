<script setup lang="ts">
/** The attendees of an event that the organizer created or co-hosts. */
import { t } from "@/kit/language";
import AttendeeList from "@/workspace/attendees/AttendeeList.vue";
import EventScope from "@/workspace/EventScope.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";
</script>

<template>
  <WorkspaceLayout :title="t('ticketing.attendees')">
    <EventScope v-slot="{ event }" with-co-hosted>
      <AttendeeList :key="event.eventId" :event-id="event.eventId" :is-seller="event.isCreator" />
    </EventScope>
  </WorkspaceLayout>
</template>
