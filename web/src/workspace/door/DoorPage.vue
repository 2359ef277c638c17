<script setup lang="ts">
/** The door of an event: live view, guests, devices and rules. */
import { t } from "@/kit/language";
import EventDoor from "@/workspace/door/EventDoor.vue";
import EventScope from "@/workspace/EventScope.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";
</script>

<template>
  <WorkspaceLayout :title="t('door.title')">
    <EventScope v-slot="{ event }" with-co-hosted>
      <EventDoor :key="event.eventId" :event="event" />
    </EventScope>
  </WorkspaceLayout>
</template>
