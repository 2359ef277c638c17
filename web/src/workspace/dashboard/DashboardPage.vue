<script setup lang="ts">
/** The start page of the organizer workspace: tonight's events, the next events and performance. */
import { computed } from "vue";
import { useInvitations } from "@/events/invitations/invitations";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { acting } from "@/teams/acting";
import { useSalesUpdates } from "@/ticketing/sales/sales";
import GettingStarted from "@/workspace/dashboard/GettingStarted.vue";
import PerformanceReport from "@/workspace/dashboard/PerformanceReport.vue";
import CreateEventLink from "@/workspace/events/CreateEventLink.vue";
import EventList from "@/workspace/events/EventList.vue";
import {
  TAB_FILTERS,
  useOwnEvents,
  useTonightsEvents,
  without,
} from "@/workspace/events/ownEvents";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const MAX_NEXT_EVENTS = 3;

const everPublished = useOwnEvents({ status: ["PUBLISHED", "COMPLETED", "CANCELLED"], limit: 1 });
const hasPublished = computed(() => everPublished.events.value.length > 0);
const tonight = useTonightsEvents();
const upcoming = useOwnEvents(TAB_FILTERS.upcoming);
const next = computed(() =>
  without(upcoming.events.value, tonight.value).slice(0, MAX_NEXT_EVENTS),
);
const { data: invitations } = useInvitations();
useSalesUpdates();
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('workspace.dashboard')">
    <template v-if="hasPublished || acting" #actions><CreateEventLink /></template>
    <p v-if="invitations?.pages[0]?.items.length" class="notice">
      <RouterLink :to="{ name: 'organizerEvents', query: { tab: 'invitations' } }">{{
        t("dashboard.invited")
      }}</RouterLink>
    </p>
    <QueryResult :query="everPublished.list">
      <template v-if="hasPublished">
        <section v-if="tonight.length" class="stack" :aria-label="t('dashboard.tonight')">
          <h2>{{ t("dashboard.tonight") }}</h2>
          <EventList :events="tonight" summary tonight />
        </section>
        <section class="stack" :aria-label="t('dashboard.next')">
          <header class="row apart">
            <h2>{{ t("dashboard.next") }}</h2>
            <RouterLink :to="{ name: 'organizerEvents' }">{{
              t("dashboard.allEvents")
            }}</RouterLink>
          </header>
          <QueryResult :query="upcoming.list">
            <EventList v-if="next.length" :events="next" summary />
            <p v-else class="quiet">{{ t("workspace.empty.upcoming") }}</p>
          </QueryResult>
        </section>
        <PerformanceReport />
      </template>
      <EmptyNotice
        v-else-if="acting || isSuspended"
        class="panel"
        :text="t('workspace.noPublishedEvents')"
      />
      <GettingStarted v-else />
    </QueryResult>
  </WorkspaceLayout>
</template>
