<script setup lang="ts">
/** The dates of a series. The permanent URL goes on to the next night, if there is one. */
import { computed, watchEffect } from "vue";
import { useRoute, useRouter } from "vue-router";
import { formatVenue } from "@/events/venueLabel";
import { priceLabel } from "@/events/priceLabel";
import { eventRoute } from "@/events/routes";
import { usePublicSeries } from "@/events/series/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useRememberedRef } from "@/kit/promoterRef";
import { formatDay, formatTimeRange } from "@/kit/time";

const route = useRoute();
const router = useRouter();
const id = String(route.params.id);
const series = usePublicSeries(() => id);
const next = computed(() => {
  const nights = route.name === "series" ? (series.data.value?.nights ?? []) : [];
  // A night without an end time is completed from its start, and sells no more tickets.
  return nights.find(({ status }) => status === "PUBLISHED") ?? nights[0];
});
useRememberedRef(() => (next.value ? undefined : series.data.value?.organizer?.userId));

// The query holds the promoter, the promo code and the source of the visit.
watchEffect(() => {
  if (next.value) void router.replace({ ...eventRoute(next.value), query: route.query });
});
</script>

<template>
  <div class="page">
    <QueryResult v-if="!next" v-slot="{ data }" :query="series" page>
      <div class="stack dates">
        <header class="stack small">
          <p v-if="data.organizer">
            <RouterLink :to="{ name: 'user', params: { id: data.organizer.userId } }">{{
              data.organizer.name
            }}</RouterLink>
          </p>
          <PageTitle :title="data.title" />
        </header>
        <ul v-if="data.nights.length" class="stack small" :aria-label="t('series.allDates')">
          <li v-for="night in data.nights" :key="night.eventId">
            <RouterLink :to="{ ...eventRoute(night), query: route.query }" class="panel row apart">
              <div>
                <p class="strong">{{ formatDay(night, "long") }} · {{ formatTimeRange(night) }}</p>
                <p class="quiet">{{ night.title }} · {{ formatVenue(night) }}</p>
              </div>
              <span v-if="night.soldOut" class="chip">{{ t("ticketing.soldOut") }}</span>
              <span v-else-if="priceLabel(night)" class="chip">{{ priceLabel(night) }}</span>
            </RouterLink>
          </li>
        </ul>
        <EmptyNotice v-else class="panel" :text="t('series.noNextNight')">
          <RouterLink
            v-if="data.organizer"
            :to="{ name: 'user', params: { id: data.organizer.userId }, query: route.query }"
            class="button main"
            >{{ t("event.moreFrom", { name: data.organizer.name }) }}</RouterLink
          >
          <RouterLink v-else :to="{ name: 'explore' }" class="button main">{{
            t("nav.explore")
          }}</RouterLink>
        </EmptyNotice>
      </div>
    </QueryResult>
  </div>
</template>

<style scoped>
.dates {
  max-inline-size: 48rem;
}

a.panel {
  padding: 1rem;
  color: inherit;
  text-decoration: none;
}

a.panel:hover {
  border-color: var(--accent);
}
</style>
