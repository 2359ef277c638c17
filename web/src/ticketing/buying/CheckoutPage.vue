<script setup lang="ts">
/** The checkout page of an event. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { formatVenue, useEvent } from "@/events/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDay, formatTimeRange } from "@/kit/time";
import CheckoutForm from "@/ticketing/buying/CheckoutForm.vue";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";
import UnpaidOrder from "@/ticketing/buying/UnpaidOrder.vue";
import { useOffers } from "@/ticketing/offers";

const id = String(useRoute().params.id);
const eventQuery = useEvent(() => id);
const types = useOffers(() => id);
const eventRoute = computed(() => ({ name: "event", params: { id } }));
</script>

<template>
  <div class="page narrow">
    <QueryResult v-slot="{ data: event }" :query="eventQuery" page>
      <div class="stack">
        <header class="stack small">
          <PageTitle :title="t('ticketing.for', { title: event.title ?? '' })" />
          <p class="quiet">
            {{
              [formatDay(event), formatTimeRange(event), formatVenue(event)]
                .filter(Boolean)
                .join(" · ")
            }}
          </p>
          <p>
            <RouterLink :to="eventRoute">{{ t("ticketing.toEvent") }}</RouterLink>
          </p>
        </header>
        <EmptyNotice v-if="event.status !== 'PUBLISHED'" :text="t('ticketing.notOnSale')">
          <RouterLink :to="{ name: 'explore' }" class="button main">
            {{ t("ticketing.explore") }}
          </RouterLink>
        </EmptyNotice>
        <template v-else>
          <UnpaidOrder :event-id="id" />
          <QueryResult v-slot="{ data }" :query="types">
            <OtherHolds :event-id="id" :types="data" />
            <CheckoutForm
              v-if="data.length"
              :event-id="id"
              :types="data"
              @changed="types.refetch()"
            />
            <EmptyNotice v-else :text="t('ticketing.noneSold')">
              <RouterLink :to="eventRoute" class="button">{{ t("ticketing.toEvent") }}</RouterLink>
            </EmptyNotice>
          </QueryResult>
        </template>
      </div>
    </QueryResult>
  </div>
</template>
