<script setup lang="ts">
/** The nights that somebody has tickets of: the next one first, past ones apart. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import MyReviews from "@/interactions/reviews/MyReviews.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { moment } from "@/kit/time";
import { useKeptTickets } from "@/ticketing/tickets/kept";
import NightTickets from "@/ticketing/tickets/NightTickets.vue";
import { useOngoingNights } from "@/ticketing/tickets/ongoing";
import PaymentArrival from "@/ticketing/tickets/PaymentArrival.vue";
import PastNights from "@/ticketing/tickets/PastNights.vue";
import { useNights, useSlowOrders } from "@/ticketing/queries";
import ReturnedNights from "@/ticketing/tickets/ReturnedNights.vue";
import SlowOrder from "@/ticketing/tickets/SlowOrder.vue";

const route = useRoute();
const paid = computed(() => String(route.query.paid ?? ""));
const keptAt = useKeptTickets();
const coming = useNights("PUBLISHED");
const ongoing = useOngoingNights();
const isOld = computed(() => keptAt !== "" && coming.error.value !== null);
const { data: slow } = useSlowOrders();
</script>

<template>
  <div class="page narrow stack large">
    <PageTitle :title="t('ticketing.yours')" />
    <PaymentArrival v-if="paid" :key="paid" :event-id="paid" />
    <SlowOrder v-for="order in slow" :key="order.id" :order="order" />
    <section v-if="ongoing.length" class="stack">
      <h2 class="unseen">{{ t("event.ongoing") }}</h2>
      <NightTickets v-for="id in ongoing" :key="id" :event-id="id" />
    </section>
    <p v-if="isOld" class="notice" role="status">
      {{ t("ticketing.asOf", { moment: moment(keptAt) }) }}
    </p>
    <LoadedData v-slot="{ data }" :query="coming">
      <EmptyNotice
        v-if="!data.pages[0]?.items.length && !ongoing.length && !paid && !slow?.length"
        :text="t('ticketing.none')"
      >
        <RouterLink :to="{ name: 'explore' }" class="button main">
          {{ t("ticketing.find") }}
        </RouterLink>
      </EmptyNotice>
      <div v-else-if="data.pages[0]?.items.length" class="stack">
        <h2 class="unseen">{{ t("ticketing.coming") }}</h2>
        <template v-for="page in data.pages" :key="page.offset">
          <NightTickets v-for="id in page.items" :key="id" :event-id="id" />
        </template>
        <MoreButton :list="coming" />
      </div>
    </LoadedData>
    <template v-if="!isOld">
      <MyReviews :ongoing="ongoing" />
      <PastNights status="CANCELLED" :title="t('ticketing.cancelled')" />
      <ReturnedNights />
      <PastNights status="COMPLETED" :title="t('ticketing.past')" />
      <p>
        <RouterLink :to="{ name: 'orders' }" class="button">{{ t("orders.title") }}</RouterLink>
      </p>
    </template>
  </div>
</template>
