<script setup lang="ts">
/** The barred people who have tickets for an event, and the organization's whole list. */
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { canForAllEvents } from "@/teams/acting";
import BarredTickets from "@/ticketing/check-in/BarredTickets.vue";
import BarList from "@/workspace/barred/BarList.vue";
import { useBarredTickets } from "@/workspace/barred/queries";

const { eventId, isCreator } = defineProps<{ eventId: string; isCreator: boolean }>();

const tickets = useBarredTickets(eventId);
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <section class="panel stack" aria-labelledby="barred-tickets">
    <h2 id="barred-tickets">{{ t("barred.tickets") }}</h2>
    <QueryResult v-slot="{ data }" :query="tickets">
      <p class="quiet">{{ t(data.items.length ? "barred.ticketsHint" : "barred.noTickets") }}</p>
      <BarredTickets v-if="data.items.length" :tickets="data.items" />
    </QueryResult>
  </section>
  <BarList
    v-if="canForAllEvents('manage-door') && !isSuspended"
    :own-event-id="isCreator ? eventId : undefined"
  />
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}
</style>
