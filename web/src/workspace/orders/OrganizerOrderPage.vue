<script setup lang="ts">
/** One order, with the actions of the event's creator. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import EventDay from "@/events/EventDay.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDateTime } from "@/kit/time";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { can } from "@/teams/acting";
import TicketAddOns from "@/ticketing/add-ons/TicketAddOns.vue";
import { typeName } from "@/ticketing/offers";
import { usePollForDocuments } from "@/ticketing/orders/documents";
import OrderDocuments from "@/ticketing/orders/OrderDocuments.vue";
import { useReleaseHold, useRetryRefund } from "@/ticketing/orders/orders";
import PriceBreakdown from "@/ticketing/prices/PriceBreakdown.vue";
import { useOrder } from "@/ticketing/queries";
import TableSummary from "@/ticketing/tables/TableSummary.vue";
import OrderAnswers from "@/ticketing/questions/OrderAnswers.vue";
import type { Order } from "@/ticketing/types";
import OrderRefund from "@/workspace/orders/OrderRefund.vue";
import OrderStatus from "@/workspace/orders/OrderStatus.vue";
import { useResendTickets } from "@/workspace/orders/queries";
import TicketReissue from "@/workspace/orders/TicketReissue.vue";
import { isReissuable, ticketStates } from "@/workspace/orders/ticketStates";
import CampaignName from "@/workspace/reports/CampaignName.vue";
import { sourceLabel } from "@/workspace/reports/sources";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const route = useRoute();
const id = String(route.params.id);
const query = useOrder(id);
const order = query.data;
usePollForDocuments(() => order.value, query.refetch);
const canResend = computed(
  () =>
    order.value?.buyerName &&
    order.value.tickets.some(
      ({ status, isTransferred }) => status.value === "ACTIVE" && !isTransferred,
    ),
);
const { mutate: resend } = useResendTickets();
const { mutate: release } = useReleaseHold();
const { mutate: retryRefund } = useRetryRefund();
const format = ({ amount, currency }: Order["total"]) => formatMoney(amount, currency);
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <WorkspaceLayout :title="t('ticketing.order', { number: order?.orderNumber ?? '' })">
    <template v-if="order && !order.guestKind && !order.channel" #actions>
      <button
        v-if="canResend && can('contact-attendees') && !isSuspended"
        type="button"
        class="button"
        @click="resend(id)"
      >
        {{ t("orders.resend") }}
      </button>
      <OrderRefund v-if="!order.heldUntil" :order="order" />
      <button v-else-if="!order.isProcessing" type="button" class="button" @click="release(id)">
        {{ t("orders.release") }}
      </button>
    </template>
    <QueryResult v-slot="{ data }" :query="query">
      <p v-if="data.owed" class="notice bad row apart">
        {{ t("orders.owed", { money: format(data.owed) }) }}
        <button type="button" class="button" @click="retryRefund(id)">
          {{ t("orders.retryRefund") }}
        </button>
      </p>
      <p v-if="data.isDisputed" class="notice bad row apart">
        {{ t("orders.disputed") }}
        <RouterLink :to="{ name: 'organizerDispute', params: { id } }" class="button">{{
          t("orders.viewDispute")
        }}</RouterLink>
      </p>
      <dl class="facts panel">
        <div>
          <dt>{{ t("orders.buyer") }}</dt>
          <dd v-if="data.channel">{{ sourceLabel(data.channel) }}</dd>
          <dd v-else-if="isSuspended && !data.guestKind">{{ t("orders.hiddenBuyer") }}</dd>
          <dd v-else-if="data.isGuestBuyer">
            {{ data.buyerName ?? t("guests.erased") }}
            <p class="quiet small">{{ t("orders.withoutAccount") }}</p>
          </dd>
          <dd v-else-if="data.buyerName">
            <RouterLink :to="{ name: 'user', params: { id: data.userId } }">{{
              data.buyerName
            }}</RouterLink>
          </dd>
          <dd v-else-if="data.guestKind">{{ t(`guests.kind.${data.guestKind}`) }}</dd>
          <dd v-else>{{ t("orders.deletedBuyer") }}</dd>
        </div>
        <div>
          <dt>{{ t("eventFilter.label") }}</dt>
          <dd>
            <RouterLink :to="{ name: 'sales', params: { id: data.eventId } }">{{
              data.eventTitle ?? t("event.untitled")
            }}</RouterLink>{{ " " }}
            <EventDay :event-id="data.eventId" />
          </dd>
        </div>
        <div>
          <dt>{{ t("orders.orderDate") }}</dt>
          <dd>{{ formatDateTime(data.createdAt) }}</dd>
        </div>
        <div>
          <dt>{{ t("orders.statusLabel") }}</dt>
          <dd><OrderStatus :order="data" /></dd>
        </div>
        <div v-if="data.promoCode">
          <dt>{{ t("orders.usedCode") }}</dt>
          <dd translate="no">{{ data.promoCode }}</dd>
        </div>
        <div v-if="data.discount">
          <dt>{{ t("codes.discount") }}</dt>
          <dd>{{ format(data.discount) }}</dd>
        </div>
        <div v-if="data.source && data.source !== 'unknown' && !data.channel">
          <dt>{{ t("sources.source") }}</dt>
          <dd>
            {{ sourceLabel(data.source) }}
            <template v-if="data.campaignId"> · <CampaignName :id="data.campaignId" /></template>
          </dd>
        </div>
        <div v-if="data.ref">
          <dt>{{ t("orders.promoterRef") }}</dt>
          <dd translate="no">{{ data.ref }}</dd>
        </div>
      </dl>
      <section class="panel stack">
        <h2>{{ t("orders.ticketCount", { count: data.tickets.length }) }}</h2>
        <TableSummary v-if="data.table" :booking="data.table" :event-id="data.eventId" />
        <ul class="tickets">
          <li v-for="ticket in data.tickets" :key="ticket.id" class="row apart">
            <div>
              <p class="strong">{{ ticket.attendeeName }}</p>
              <p v-if="ticket.id === route.query.ticket" class="notice small">
                {{ t("orders.matchesCode") }}
              </p>
              <p class="quiet small">
                {{ [typeName(ticket.type), ...ticketStates(ticket)].join(" · ") }}
                <template v-if="ticket.generation">· {{ t("orders.reissued") }}</template>
              </p>
              <TicketAddOns :ticket="ticket" />
              <OrderAnswers :order="data" :ticket-id="ticket.id" />
            </div>
            <div class="row">
              <TicketReissue
                v-if="can('contact-attendees') && isReissuable(data, ticket) && !isSuspended"
                :ticket="ticket"
              />
              <span class="number">{{ format(ticket.price) }}</span>
            </div>
          </li>
        </ul>
        <OrderAnswers :order="data" />
        <p class="row apart strong">
          {{ t("checkout.total") }} <span class="number">{{ format(data.total) }}</span>
        </p>
        <PriceBreakdown :breakdown="data" />
        <p v-if="data.refunded" class="row apart">
          {{ t("orders.status.refunded") }} <span class="number">{{ format(data.refunded) }}</span>
        </p>
      </section>
      <OrderDocuments :order="data" is-seller />
    </QueryResult>
  </WorkspaceLayout>
</template>

<style scoped>
.facts {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(8.5rem, 1fr));
  gap: 1rem;
}

dt {
  color: var(--quiet);
  font-size: var(--step--1);
}

h2 {
  font-size: var(--step-1);
}

li {
  padding-block: 0.6rem;
  border-block-end: 1px solid var(--line);
}
</style>
