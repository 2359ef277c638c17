<script setup lang="ts">
/** An event's ticket types with their quantities, and the link to the checkout. */
import { computed, defineAsyncComponent } from "vue";
import type { Event } from "@/events/queries";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import MeasureNotice from "@/moderation/MeasureNotice.vue";
import SaleAlert from "@/ticketing/audience/SaleAlert.vue";
import BuyButton from "@/ticketing/buying/BuyButton.vue";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";
import PromoCodeField from "@/ticketing/buying/PromoCodeField.vue";
import { usePromotion } from "@/ticketing/buying/promotion";
import { heldItems } from "@/ticketing/buying/purchase";
import QuantityField from "@/ticketing/buying/QuantityField.vue";
import { quantityOf, usePreselection, withQuantity } from "@/ticketing/buying/selection";
import TicketOffer from "@/ticketing/buying/TicketOffer.vue";
import { useBuyerTicketTypes } from "@/ticketing/buying/ticketTypes";
import {
  isUpcoming,
  maxQuantity,
  permittedTypes,
  typeName,
  unavailableReason,
} from "@/ticketing/offers";
import CurrencyChoice from "@/ticketing/prices/CurrencyChoice.vue";
import EventRefundPolicy from "@/ticketing/prices/EventRefundPolicy.vue";
import { useSaleTerms } from "@/ticketing/queries";
import WaitingListPanel from "@/ticketing/waiting-list/WaitingListPanel.vue";
import { userId } from "@/users/session";

const { event } = defineProps<{ event: Event }>();

const ZoneOffers = defineAsyncComponent(() => import("@/ticketing/tables/ZoneOffers.vue"));
const { query, promo, publicTypes, types } = useBuyerTicketTypes(() => event.eventId);
const promotion = usePromotion();
const { data: terms } = useSaleTerms(() => event.eventId);
const isOrganizer = computed(() =>
  [event.creatorId, ...event.collaboratorIds].includes(userId.value),
);
const onSale = computed(() =>
  permittedTypes(types.value, terms.value).filter((type) => !unavailableReason(type)),
);
const items = usePreselection(event.eventId, () => onSale.value);
const awaitsSale = computed(
  () => !isOrganizer.value && !onSale.value.length && publicTypes.value.some(isUpcoming),
);
const paidType = computed(() => types.value.find(({ price }) => price > 0));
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
    <div v-else-if="promo.isChecking.value" class="skeleton" aria-busy="true" />
    <QueryResult v-else :query="query">
      <p v-if="!types.length">
        {{ event.isFree ? t("ticketing.freeEntry") : t("ticketing.notSoldOnline") }}
      </p>
      <ul v-else class="offers">
        <TicketOffer v-for="type in types" :key="type.id" :type="type">
          <template v-if="!isOrganizer && onSale.includes(type)" #default>
            <QuantityField
              :label="typeName(type.type)"
              :max="maxQuantity(type)"
              error=""
              :model-value="quantityOf(items, type.id)"
              @update:model-value="items = withQuantity(items, types, type.id, $event)"
            />
          </template>
        </TicketOffer>
      </ul>
      <template v-if="paidType && terms?.paidSalesStopped">
        <MeasureNotice v-if="isOrganizer" kind="paidSalesStopped" :owner-id="event.creatorId" />
        <p v-else class="notice">{{ t("ticketing.paidSalesStopped") }}</p>
      </template>
      <!-- Without tickets on sale, there is no link to the checkout and its field for a code. -->
      <PromoCodeField
        v-if="promo.code.value || (!onSale.length && !isOrganizer)"
        :promo="promo"
        :has-hold="hasHold"
      />
      <p v-if="isOrganizer && types.length" class="quiet small">{{ t("ticketing.ownEvent") }}</p>
      <BuyButton
        v-else-if="onSale.length"
        :event-id="event.eventId"
        :types="onSale"
        :count="items.length"
      />
      <p v-else-if="hasHold">
        <RouterLink
          :to="{ name: 'checkout', params: { id: event.eventId }, query: promotion }"
          class="button main"
        >
          {{ t("ticketing.completePayment") }}
        </RouterLink>
      </p>
      <SaleAlert v-if="awaitsSale" :event-id="event.eventId" />
      <OtherHolds v-if="!onSale.length" :event-id="event.eventId" :types="types" />
      <WaitingListPanel
        v-if="!isOrganizer"
        :event-id="event.eventId"
        :ticket-types="publicTypes"
        :is-main-action="!onSale.length && !hasHold"
      />
      <ZoneOffers v-if="terms?.hasTables" :event-id="event.eventId" :can-book="!isOrganizer" />
      <template v-if="paidType">
        <CurrencyChoice :event-currency="paidType.currency" />
        <EventRefundPolicy :event-id="event.eventId" />
      </template>
    </QueryResult>
  </section>
</template>

<style scoped>
.skeleton {
  min-block-size: 12rem;
}

.offers li:last-child {
  border: 0;
}
</style>
