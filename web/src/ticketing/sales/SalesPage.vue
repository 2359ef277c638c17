<script setup lang="ts">
/** The workspace page of one event: its sales, and the tasks before, during and after it. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { useEvent } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime, formatDay, formatTimeRange } from "@/kit/time";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import { acting, organizerId } from "@/teams/acting";
import { useSaleTerms } from "@/ticketing/queries";
import SalesReport from "@/ticketing/sales/SalesReport.vue";
import EventTasks from "@/workspace/events/EventTasks.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const id = String(useRoute().params.id);
const eventQuery = useEvent(() => id);
const isCreator = computed(() => eventQuery.data.value?.creatorId === organizerId.value);
const { data: terms } = useSaleTerms(() => id);
</script>

<template>
  <WorkspaceLayout :title="eventQuery.data.value?.title || t('ticketing.sales')">
    <QueryResult v-slot="{ data: event }" :query="eventQuery">
      <div v-if="isCreator || event.collaboratorIds.includes(organizerId)" class="stack">
        <p class="date row quiet">
          <span v-if="event.date"
            >{{ formatDay(event, "long") }} · {{ formatTimeRange(event) }}</span
          >
          <!-- The public page does not act for a team, so it cannot show a draft to a member. -->
          <RouterLink v-if="!acting || event.status !== 'DRAFT'" :to="eventRoute(event)">
            {{ t("workspace.viewEvent") }}
          </RouterLink>
        </p>
        <EventTasks :event="event" />
      </div>
      <p v-if="event.cancellationDueAt" class="notice">
        {{ t("workspace.cancellationPending", { date: formatDateTime(event.cancellationDueAt) }) }}
      </p>
      <MeasureNotice
        v-if="event.isHidden || terms?.salesStopped"
        :kind="event.isHidden ? 'hidden' : 'salesStopped'"
        :owner-id="event.creatorId"
      />
      <MeasureNotice
        v-if="terms?.paidSalesStopped"
        kind="paidSalesStopped"
        :owner-id="event.creatorId"
      />
      <SalesReport v-if="isCreator" :event="event" />
      <p v-else class="notice">{{ t("workspace.creatorOnly") }}</p>
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
.date {
  margin-block-start: -1.25rem;
}
</style>
