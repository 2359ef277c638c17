<script setup lang="ts">
/** Events for which the user's tickets were refunded. Hidden if there are none. */
import { t } from "@/kit/language";
import { useRefundedEvents } from "@/ticketing/queries";
import EventTickets from "@/ticketing/tickets/EventTickets.vue";

const { data: ids } = useRefundedEvents();
</script>

<template>
  <section v-if="ids?.length" class="stack" :aria-label="t('ticketing.refundedTickets')">
    <h2>{{ t("ticketing.refundedTickets") }}</h2>
    <EventTickets v-for="id in ids" :key="id" :event-id="id" />
  </section>
</template>
