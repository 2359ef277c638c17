<script setup lang="ts">
/** Buying tickets of an event, on one page. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import { place, useEvent } from "@/events/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { day, hours } from "@/kit/time";
import CheckoutForm from "@/ticketing/buying/CheckoutForm.vue";
import { useOffers } from "@/ticketing/offers";
import UnpaidOrder from "@/ticketing/buying/UnpaidOrder.vue";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";

const id = String(useRoute().params.id);
const event = useEvent(() => id);
const types = useOffers(() => id);
const back = computed(() => ({ name: "event", params: { id } }));
</script>

<template>
  <div class="page narrow">
    <LoadedData v-slot="{ data: night }" :query="event" page>
      <div class="stack">
        <header class="stack small">
          <PageTitle :title="t('ticketing.for', { title: night.title ?? '' })" />
          <p class="quiet">
            {{ [day(night), hours(night), place(night)].filter(Boolean).join(" · ") }}
          </p>
          <p>
            <RouterLink :to="back">{{ t("ticketing.toEvent") }}</RouterLink>
          </p>
        </header>
        <EmptyNotice v-if="night.status !== 'PUBLISHED'" :text="t('ticketing.notOnSale')">
          <RouterLink :to="{ name: 'explore' }" class="button main">
            {{ t("ticketing.explore") }}
          </RouterLink>
        </EmptyNotice>
        <template v-else>
          <UnpaidOrder :event-id="id" />
          <LoadedData v-slot="{ data }" :query="types">
            <OtherHolds :event-id="id" :types="data" />
            <CheckoutForm
              v-if="data.length"
              :event-id="id"
              :types="data"
              @changed="types.refetch()"
            />
            <EmptyNotice v-else :text="t('ticketing.noneSold')">
              <RouterLink :to="back" class="button">{{ t("ticketing.toEvent") }}</RouterLink>
            </EmptyNotice>
          </LoadedData>
        </template>
      </div>
    </LoadedData>
  </div>
</template>
