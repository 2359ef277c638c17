<script setup lang="ts">
/** The workspace page of one event: its sales, and links to its orders, attendees and messages. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { useEvent } from "@/events/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime, formatDay, formatTimeRange } from "@/kit/time";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import { can, organizerId } from "@/teams/acting";
import { useSaleTerms } from "@/ticketing/queries";
import SalesReport from "@/ticketing/sales/SalesReport.vue";
import EventLinks from "@/workspace/events/EventLinks.vue";
import { usePaymentSettings } from "@/workspace/payouts/queries";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const id = String(useRoute().params.id);
const eventQuery = useEvent(() => id);
const isCreator = computed(() => eventQuery.data.value?.creatorId === organizerId.value);
const query = computed(() => ({ event: eventQuery.data.value?.eventId }));
const { data: settings } = usePaymentSettings();
const { data: terms } = useSaleTerms(() => id);
</script>

<template>
  <WorkspaceLayout :title="eventQuery.data.value?.title || t('ticketing.sales')">
    <QueryResult v-slot="{ data: event }" :query="eventQuery">
      <div v-if="isCreator || event.collaboratorIds.includes(organizerId)" class="stack">
        <p v-if="event.date" class="date quiet">
          {{ formatDay(event, "long") }} · {{ formatTimeRange(event) }}
        </p>
        <EventLinks :event="event">
          <RouterLink
            v-if="can('manage-door')"
            :to="{ name: 'organizerAttendees', query }"
            class="chip"
            >{{ t("workspace.attendees") }}</RouterLink
          >
          <template v-if="isCreator">
            <RouterLink :to="{ name: 'organizerOrders', query }" class="chip">{{
              t("workspace.orders")
            }}</RouterLink>
            <RouterLink :to="{ name: 'organizerSelling', query }" class="chip">{{
              t("selling.title")
            }}</RouterLink>
            <RouterLink
              v-if="can('contact-attendees')"
              :to="{ name: 'organizerMessages', query }"
              class="chip"
              >{{ t("workspace.messages") }}</RouterLink
            >
            <RouterLink
              v-if="can('read-finances') && settings && settings.payoutMode !== 'none'"
              :to="{ name: 'statement', params: { id: event.eventId } }"
              class="chip"
              >{{ t("statement.title") }}</RouterLink
            >
          </template>
        </EventLinks>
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
