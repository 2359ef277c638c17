<script setup lang="ts">
/** The checkout page of an event. */
import { computed, defineAsyncComponent, ref } from "vue";
import { useRoute } from "vue-router";
import { useEvent } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import { usePageView } from "@/interactions/pageViews";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useRememberedRef } from "@/kit/promoterRef";
import SellerDetails from "@/moderation/verification/SellerDetails.vue";
import CheckoutForm from "@/ticketing/buying/CheckoutForm.vue";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";
import OwnTickets from "@/ticketing/buying/OwnTickets.vue";
import PromoCodeField from "@/ticketing/buying/PromoCodeField.vue";
import { usePromotion } from "@/ticketing/buying/promotion";
import { heldItems } from "@/ticketing/buying/purchase";
import { useLinkedSelection } from "@/ticketing/buying/selection";
import { useBuyerTicketTypes } from "@/ticketing/buying/ticketTypes";
import UnpaidOrder from "@/ticketing/buying/UnpaidOrder.vue";
import { permittedTypes } from "@/ticketing/offers";
import { useSaleTerms } from "@/ticketing/queries";
import PurchaseLayout from "@/ticketing/tickets/PurchaseLayout.vue";
import WaitingListPanel from "@/ticketing/waiting-list/WaitingListPanel.vue";
import { restoreSession, userId } from "@/users/session";

const TableCheckout = defineAsyncComponent(() => import("@/ticketing/tables/TableCheckout.vue"));
const route = useRoute();
const id = String(route.params.id);
const eventQuery = useEvent(() => id);
const { query, promo, publicTypes, types, refetch } = useBuyerTicketTypes(() => id);
useRememberedRef(() => eventQuery.data.value?.creatorId);
const isLinked = useLinkedSelection(id);
const promotion = usePromotion();
// The conversion rate divides orders by views, and the widget's buyers skip the event page.
usePageView(() => (promotion.value.source === "widget" ? eventQuery.data.value : undefined));
const { data: terms } = useSaleTerms(() => id);
const offered = computed(() => {
  // A buyer can still pay for tickets that were reserved before paid sales stopped.
  return heldItems(id).length ? types.value : permittedTypes(types.value, terms.value);
});
// The stored selection belongs to a user, so the form must know who is signed in.
const isSessionKnown = ref(false);
void restoreSession().then(() => (isSessionKnown.value = true));
</script>

<template>
  <div class="page">
    <QueryResult v-slot="{ data: event }" :query="eventQuery" page>
      <PurchaseLayout :event="event">
        <template #header
          ><div class="title"><PageTitle :title="t('checkout.title')" /></div
        ></template>
        <EmptyNotice
          v-if="event.status !== 'PUBLISHED' || event.isHidden"
          :text="t('ticketing.notOnSale')"
        >
          <RouterLink :to="{ name: 'explore' }" class="button main">
            {{ t("ticketing.explore") }}
          </RouterLink>
        </EmptyNotice>
        <p v-else-if="terms?.salesStopped" class="notice" role="alert">
          {{ t("moderation.error.sales-stopped") }}
        </p>
        <!-- The form would drop the selected hidden tickets if it opened before the code's check. -->
        <div v-else-if="!isSessionKnown || promo.isChecking.value" aria-busy="true" />
        <template v-else>
          <OwnTickets :event-id="id" />
          <UnpaidOrder :key="userId" :event-id="id" />
          <template v-if="route.query.zone">
            <OtherHolds :event-id="id" />
            <TableCheckout :event="event" :promo="promo" />
            <SellerDetails :organization-id="event.creatorId" />
          </template>
          <QueryResult v-else :query="query">
            <OtherHolds :event-id="id" :types="types" />
            <p v-if="offered.length < types.length" class="notice" role="alert">
              {{ t("ticketing.paidSalesStopped") }}
            </p>
            <CheckoutForm
              v-if="offered.length"
              :event-id="id"
              :types="offered"
              :promo="promo"
              :link-limits="isLinked ? terms : undefined"
              @changed="refetch"
            />
            <EmptyNotice v-else-if="!types.length" :text="t('ticketing.notSoldOnline')">
              <RouterLink :to="{ ...eventRoute(event), query: promotion }" class="button">{{
                t("ticketing.backToEvent")
              }}</RouterLink>
            </EmptyNotice>
            <PromoCodeField
              v-if="!offered.length"
              :promo="promo"
              :has-hold="heldItems(id).length > 0"
            />
            <WaitingListPanel :event-id="id" :ticket-types="publicTypes" class="panel" />
            <SellerDetails :organization-id="event.creatorId" />
          </QueryResult>
        </template>
      </PurchaseLayout>
    </QueryResult>
  </div>
</template>

<style scoped>
/* A phone needs the space for the two fields and the main button. Screen readers keep the title. */
@media (width < 48rem) {
  .title {
    position: absolute;
    inline-size: 1px;
    block-size: 1px;
    overflow: hidden;
    clip-path: inset(50%);
  }
}
</style>
