<script setup lang="ts">
/** An account's tickets, grouped by event, with ongoing and upcoming events first. */
import { computed } from "vue";
import PendingReviews from "@/interactions/reviews/PendingReviews.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { deviceOrders } from "@/ticketing/guest-checkout/deviceOrders";
import { useTicketedEvents, useProcessingOrders } from "@/ticketing/queries";
import EventTickets from "@/ticketing/tickets/EventTickets.vue";
import { useCachedTickets } from "@/ticketing/tickets/offlineCache";
import { useOngoingEvents } from "@/ticketing/tickets/ongoing";
import PastEvents from "@/ticketing/tickets/PastEvents.vue";
import ProcessingOrder from "@/ticketing/tickets/ProcessingOrder.vue";
import RefundedEvents from "@/ticketing/tickets/RefundedEvents.vue";
import { isPaid } from "@/ticketing/ticketStatus";
import SentTransfers from "@/ticketing/transfers/SentTransfers.vue";
import OwnWaitingLists from "@/ticketing/waiting-list/OwnWaitingLists.vue";
import { useActiveEntries } from "@/ticketing/waiting-list/queries";

const cachedAt = useCachedTickets();
const upcoming = useTicketedEvents("PUBLISHED");
const ongoing = useOngoingEvents();
const isShowingCache = computed(() => cachedAt !== "" && upcoming.error.value !== null);
const { data: processingOrders } = useProcessingOrders();
const entries = useActiveEntries();
const hasOtherContent = computed(
  () =>
    ongoing.value.length > 0 ||
    entries.value.length > 0 ||
    processingOrders.value?.length ||
    deviceOrders.value.some(({ copy }) => copy?.tickets.some(isPaid)),
);
</script>

<template>
  <ProcessingOrder v-for="order in processingOrders" :key="order.id" :order="order" />
  <section v-if="ongoing.length" class="stack">
    <h2 class="unseen">{{ t("event.ongoing") }}</h2>
    <EventTickets v-for="id in ongoing" :key="id" :event-id="id" />
  </section>
  <OwnWaitingLists status="offered" />
  <p v-if="isShowingCache" class="notice" role="status">
    {{ t("ticketing.offlineNotice", { moment: formatDateTime(cachedAt) }) }}
  </p>
  <QueryResult v-slot="{ data }" :query="upcoming">
    <EmptyNotice
      v-if="!data.pages[0]?.items.length && !hasOtherContent"
      :text="t('ticketing.none')"
    >
      <RouterLink :to="{ name: 'explore' }" class="button main">
        {{ t("ticketing.find") }}
      </RouterLink>
    </EmptyNotice>
    <div v-else-if="data.pages[0]?.items.length" class="stack">
      <h2 class="unseen">{{ t("ticketing.upcoming") }}</h2>
      <template v-for="page in data.pages" :key="page.offset">
        <EventTickets v-for="id in page.items" :key="id" :event-id="id" />
      </template>
      <LoadMoreButton :list="upcoming" />
    </div>
  </QueryResult>
  <slot />
  <template v-if="!isShowingCache">
    <OwnWaitingLists status="waiting" />
    <SentTransfers />
    <PendingReviews :ongoing="ongoing" />
    <PastEvents status="CANCELLED" :title="t('ticketing.cancelled')" />
    <RefundedEvents />
    <PastEvents status="COMPLETED" :title="t('ticketing.past')" />
  </template>
</template>
