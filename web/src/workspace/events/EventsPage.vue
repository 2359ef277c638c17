<script setup lang="ts">
/** The organization's events and its invitations to co-host. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { t } from "@/kit/language";
import { canForAllEvents } from "@/teams/acting";
import { useSalesUpdates } from "@/ticketing/sales/sales";
import CreateEventLink from "@/workspace/events/CreateEventLink.vue";
import EventsTab from "@/workspace/events/EventsTab.vue";
import InvitationList from "@/workspace/events/InvitationList.vue";
import SeriesList from "@/workspace/series/SeriesList.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const TABS = ["upcoming", "drafts", "series", "past", "invitations"] as const;

const route = useRoute();
const tabs = computed(() =>
  TABS.filter((option) => {
    if (option === "series") return canForAllEvents("read-events");
    return option !== "invitations" || canForAllEvents("edit-events");
  }),
);
const tab = computed(() => tabs.value.find((option) => option === route.query.tab) ?? "upcoming");
useSalesUpdates();
</script>

<template>
  <WorkspaceLayout :title="t('workspace.events')">
    <template #actions><CreateEventLink /></template>
    <div class="stack">
      <nav class="row small" :aria-label="t('workspace.events')">
        <RouterLink
          v-for="option in tabs"
          :key="option"
          :to="{ query: { tab: option } }"
          class="chip"
          :aria-current="option === tab"
        >
          {{ t(`workspace.tab.${option}`) }}
        </RouterLink>
      </nav>
      <h2 class="unseen">{{ t(`workspace.tab.${tab}`) }}</h2>
      <InvitationList v-if="tab === 'invitations'" />
      <SeriesList v-else-if="tab === 'series'" />
      <EventsTab v-else :key="tab" :tab="tab" />
    </div>
  </WorkspaceLayout>
</template>
