<script setup lang="ts">
/** The state, tickets and documents of a guest buyer's order. */
import { computed, ref, watch } from "vue";
import { useEvent } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { announce } from "@/kit/toasts";
import { promotionOfOrder } from "@/ticketing/buying/promotion";
import { finishGuestPurchase } from "@/ticketing/buying/purchase";
import { downloadOrderPdf } from "@/ticketing/tickets/downloads";
import AccountInvitation from "@/ticketing/guest-checkout/AccountInvitation.vue";
import AddressCorrection from "@/ticketing/guest-checkout/AddressCorrection.vue";
import type { GuestOrder, OrderAccess } from "@/ticketing/guest-checkout/api";
import GuestData from "@/ticketing/guest-checkout/GuestData.vue";
import { useConfirmationState } from "@/ticketing/orders/confirmation";
import { usePollForDocuments } from "@/ticketing/orders/documents";
import OrderDocuments from "@/ticketing/orders/OrderDocuments.vue";
import { useReleaseHold, useRetryRefund } from "@/ticketing/orders/orders";
import RefundPolicy from "@/ticketing/prices/RefundPolicy.vue";
import { eventFromCopy } from "@/ticketing/tickets/bookedEvent";
import OrderSummary from "@/ticketing/tickets/OrderSummary.vue";
import PurchaseLayout from "@/ticketing/tickets/PurchaseLayout.vue";
import RefundRequest from "@/ticketing/tickets/RefundRequest.vue";
import ReturnTicket from "@/ticketing/tickets/ReturnTicket.vue";
import TicketCards from "@/ticketing/tickets/TicketCards.vue";
import TicketDialog from "@/ticketing/tickets/TicketDialog.vue";
import { isUnused } from "@/ticketing/ticketStatus";
import type { Ticket } from "@/ticketing/types";

const { guestOrder, access, refetch } = defineProps<{
  guestOrder: GuestOrder;
  access: OrderAccess;
  refetch: () => Promise<unknown>;
}>();
const emit = defineEmits<{ erased: [] }>();

const order = computed(() => guestOrder.order);
const validTickets = computed(() => guestOrder.tickets.filter(({ code }) => code));
const openTicket = ref<Ticket>();
const publicEvent = useEvent(() => order.value.eventId);
// A hidden event has no public page. The order then supplies its name, date and venue.
const event = computed(() => {
  const copy = guestOrder.event && eventFromCopy(guestOrder.event);
  return publicEvent.data.value ?? (publicEvent.error.value ? (copy ?? undefined) : undefined);
});
const { state, checkAgain } = useConfirmationState(
  () => order.value,
  () => guestOrder.event?.status === "CANCELLED",
  () => refetch(),
);

usePollForDocuments(
  () => order.value,
  () => refetch(),
);
watch(state, (newState) => announce(t(`confirmation.${newState}.title`)));
watch(
  () => ["confirmed", "processing"].includes(state.value),
  (isFinished) => isFinished && finishGuestPurchase(order.value.eventId, access.orderId),
  { immediate: true },
);

const { mutate: release } = useReleaseHold();
const { mutate: retryRefund } = useRetryRefund();
</script>

<template>
  <PurchaseLayout :event="event">
    <template #header>
      <PageTitle :title="t(`confirmation.${state}.title`)" />
      <p class="summary" :aria-busy="state === 'waiting'">
        {{
          state === "confirmed"
            ? t("guestOrder.confirmed", { email: guestOrder.email })
            : t(state === "cancelled" ? "guestOrder.cancelled" : `confirmation.${state}.text`)
        }}
      </p>
      <AddressCorrection
        v-if="state === 'confirmed' || state === 'processing'"
        :token="access.token"
        :email="guestOrder.email"
      />
      <p class="notice row apart" :class="{ good: state === 'confirmed' }">
        {{ t("confirmation.orderNumber") }}
        <strong class="order-number">{{ order.orderNumber }}</strong>
      </p>
    </template>
    <div v-if="order.owed" class="notice bad stack small">
      <p>{{ t("orders.owed", { money: formatPrice(order.owed) }) }}</p>
      <p>
        <button type="button" class="button" @click="retryRefund(order.id)">
          {{ t("orders.retryRefund") }}
        </button>
      </p>
    </div>
    <template v-if="validTickets.length">
      <p class="row small actions">
        <a
          v-if="event && !event.isHidden"
          :href="`/api/events/${event.eventId}/calendar`"
          class="button"
        >
          <AppIcon name="calendar" />{{ t("event.calendar") }}
        </a>
        <button type="button" class="button" @click="downloadOrderPdf(access.orderId)">
          {{ t("ticketing.pdf") }}
        </button>
      </p>
      <TicketCards v-slot="{ ticket }" :tickets="validTickets" @open="openTicket = $event">
        <ReturnTicket
          v-if="!ticket.price.amount && isUnused(ticket, event?.date)"
          :ticket="ticket"
        />
      </TicketCards>
    </template>
    <p v-else-if="state === 'unpaid'" class="row small">
      <button type="button" class="button main" @click="checkAgain">
        {{ t("ticketing.checkAgain") }}
      </button>
      <a v-if="order.paymentUrl" :href="order.paymentUrl" class="button">
        {{ t("ticketing.completePayment") }}
      </a>
      <button type="button" class="button" @click="release(order.id)">
        {{ t("ticketing.cancelReservation") }}
      </button>
    </p>
    <RouterLink
      v-else-if="state === 'failed' || state === 'expired'"
      :to="{
        name: 'checkout',
        params: { id: order.eventId },
        query: promotionOfOrder(order),
      }"
      class="button main"
    >
      {{ t("retry") }}
    </RouterLink>
    <TicketDialog v-model="openTicket" :event="event" :tickets="validTickets" />
    <OrderSummary :order="order">
      <template v-if="(order.total.amount || order.table) && order.status.value === 'COMPLETED'">
        <RefundPolicy v-if="order.total.amount && order.refundPolicy" :tiers="order.refundPolicy" />
        <div>
          <RefundRequest :order-id="order.id" :tickets="order.tickets" :event="event" />
        </div>
      </template>
    </OrderSummary>
    <OrderDocuments :order="order" />
    <p v-if="validTickets.length">
      <RouterLink :to="{ name: 'tickets' }" class="button">
        {{ t("deviceOrders.manage") }}
      </RouterLink>
    </p>
    <AccountInvitation
      v-if="order.status.value === 'COMPLETED'"
      :email="guestOrder.email"
      :token="access.token"
    />
    <GuestData :access="access" @erased="emit('erased')" />
  </PurchaseLayout>
</template>

<style scoped>
.summary {
  overflow-wrap: anywhere;
}

.order-number {
  font-size: var(--step-1);
  letter-spacing: 0.06em;
  user-select: all;
}

.actions .button {
  flex: auto;
}
</style>
