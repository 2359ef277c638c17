<script setup lang="ts">
/** The page of a hidden event for its buyers, who receive only the name, date and venue. */
import type { Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";

const { event } = defineProps<{ event: Event }>();
</script>

<template>
  <article class="stack">
    <PageTitle :title="event.title || t('event.untitled')" />
    <p class="strong">{{ formatDay(event, "long") }} · {{ formatTimeRange(event) }}</p>
    <p>{{ formatVenue(event) }}</p>
    <p class="notice">
      {{ t(event.status === "CANCELLED" ? "event.cancelledNotice" : "moderation.notice.hidden") }}
    </p>
    <p v-if="event.status === 'PUBLISHED'">{{ t("ticketing.ticketsStayValid") }}</p>
    <p>
      <RouterLink :to="{ name: 'tickets' }" class="button main">{{
        t("ticketing.yourTickets")
      }}</RouterLink>
    </p>
  </article>
</template>
