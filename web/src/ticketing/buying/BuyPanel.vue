<script setup lang="ts">
/** An event's ticket types and the link to the checkout. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import BuyButton from "@/ticketing/buying/BuyButton.vue";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";
import { heldItems } from "@/ticketing/buying/purchase";
import TicketOffer from "@/ticketing/buying/TicketOffer.vue";
import { permittedTypes, useOffers, unavailableReason } from "@/ticketing/offers";
import CurrencyChoice from "@/ticketing/prices/CurrencyChoice.vue";
import EventRefundPolicy from "@/ticketing/prices/EventRefundPolicy.vue";
import { useSaleTerms } from "@/ticketing/queries";
import { userId } from "@/users/session";

const { event } = defineProps<{ event: Event }>();

const types = useOffers(() => event.eventId);
const { data: terms } = useSaleTerms(() => (types.data.value?.length ? event.eventId : ""));
const isOrganizer = computed(() =>
  [event.creatorId, ...event.collaboratorIds].includes(userId.value),
);
const onSale = computed(() =>
  permittedTypes(types.data.value ?? [], terms.value).filter((type) => !unavailableReason(type)),
);
const paidType = computed(() => types.data.value?.find(({ price }) => price > 0));
// The event may be sold out only because this user holds the last tickets.
const hasHold = computed(() => heldItems(event.eventId).length > 0);
</script>

<template>
  <section class="panel stack" :aria-label="t('ticketing.title')">
    <h2>{{ t("ticketing.title") }}</h2>
    <template v-if="terms?.salesStopped">
      <MeasureNotice v-if="isOrganizer" kind="salesStopped" :owner-id="event.creatorId" />
      <p v-else class="notice">{{ t("moderation.error.sales-stopped") }}</p>
    </template>
    <QueryResult v-else v-slot="{ data }" :query="types">
      <p v-if="!data.length">
        {{ event.isFree ? t("ticketing.freeEntry") : t("ticketing.notSoldOnline") }}
      </p>
      <ul v-else class="offers">
        <TicketOffer v-for="type in data" :key="type.id" :type="type" />
      </ul>
      <template v-if="paidType && terms?.paidSalesStopped">
        <MeasureNotice v-if="isOrganizer" kind="paidSalesStopped" :owner-id="event.creatorId" />
        <p v-else class="notice">{{ t("ticketing.paidSalesStopped") }}</p>
      </template>
      <p v-if="isOrganizer && data.length" class="quiet small">{{ t("ticketing.ownEvent") }}</p>
      <BuyButton v-else-if="onSale.length" :event-id="event.eventId" :types="onSale" />
      <p v-else-if="hasHold">
        <RouterLink :to="{ name: 'checkout', params: { id: event.eventId } }" class="button main">
          {{ t("ticketing.completePayment") }}
        </RouterLink>
      </p>
      <OtherHolds v-if="!onSale.length" :event-id="event.eventId" :types="data" />
      <template v-if="paidType">
        <CurrencyChoice :event-currency="paidType.currency" />
        <EventRefundPolicy :event-id="event.eventId" />
      </template>
    </QueryResult>
  </section>
</template>

<style scoped>
.offers li:last-child {
  border: 0;
}
</style>
