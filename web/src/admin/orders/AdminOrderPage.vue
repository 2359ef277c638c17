<script setup lang="ts">
/** An order and its timeline, for support. */
import { computed } from "vue";
import { useRoute } from "vue-router";
import AdminLayout from "@/admin/AdminLayout.vue";
import AdminSection from "@/admin/components/AdminSection.vue";
import FactList from "@/admin/components/FactList.vue";
import BankRefundDialog from "@/admin/orders/BankRefundDialog.vue";
import { unpaidRefund } from "@/admin/orders/bankRefunds";
import OrderTimeline from "@/admin/orders/OrderTimeline.vue";
import { useAdminQuery } from "@/admin/queries";
import { body, ticketing } from "@/api/client";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { moderationLabel } from "@/moderation/labels";
import { isAdministrator } from "@/users/session";
import OrderStatus from "@/workspace/orders/OrderStatus.vue";
import { ticketStates } from "@/workspace/orders/ticketStates";

const orderId = String(useRoute().params.id);
const query = useAdminQuery(["order", orderId], () =>
  body(ticketing.GET("/admin/orders/{order_id}", { params: { path: { order_id: orderId } } })),
);
const refund = computed(() => query.data.value && unpaidRefund(query.data.value.order));
</script>

<template>
  <AdminLayout
    :title="t('admin.order.title', { number: query.data.value?.order.orderNumber ?? '' })"
  >
    <QueryResult v-slot="{ data: { order, organizerId } }" :query="query">
      <div class="panel stack">
        <p class="row apart">
          <span class="strong">{{ order.eventTitle }}</span>
          <OrderStatus :order="order" />
        </p>
        <FactList
          :facts="[
            ['admin.order.buyer', order.buyerName],
            ['admin.order.total', formatPrice(order.total)],
            ['orders.usedCode', order.promoCode],
            ['codes.discount', order.discount && formatPrice(order.discount)],
            ['orders.promoterRef', order.ref],
            ['orders.status.refunded', order.refunded && formatPrice(order.refunded)],
            ['admin.order.paymentId', order.paymentIntentId],
          ]"
        />
        <p class="row small">
          <span v-if="order.isGuestBuyer" class="quiet">{{ t("orders.withoutAccount") }}</span>
          <RouterLink
            v-else-if="order.buyerName"
            :to="{ name: 'adminSearch', query: { query: order.userId } }"
            class="chip"
            >{{ t("admin.order.buyer") }}</RouterLink
          >
          <RouterLink
            v-if="organizerId"
            :to="{ name: 'adminSearch', query: { query: organizerId } }"
            class="chip"
            >{{ t("organization") }}</RouterLink
          >
          <RouterLink
            v-if="isAdministrator"
            :to="{ name: 'adminSearch', query: { of: 'events', query: order.eventId } }"
            class="chip"
            >{{ moderationLabel("target", "event") }}</RouterLink
          >
        </p>
        <div v-if="refund" class="row apart">
          <p>{{ t("admin.bankRefund.owed", { money: formatPrice(refund.owed) }) }}</p>
          <BankRefundDialog v-if="isAdministrator" :refund="refund" />
        </div>
      </div>
      <AdminSection :title="t('admin.order.timeline')" :hint="t('admin.order.emailRetention')"
        ><OrderTimeline :order-id="orderId"
      /></AdminSection>
      <AdminSection :title="t('orders.ticketCount', { count: order.tickets.length })">
        <ul class="panel stack">
          <li v-for="ticket in order.tickets" :key="ticket.id" class="row">
            <span class="strong">{{ ticket.attendeeName }}</span>
            <code class="quiet small">{{ ticket.id }}</code>
            <span>{{ ticketStates(ticket).join(" · ") }}</span>
          </li>
        </ul>
      </AdminSection>
    </QueryResult>
  </AdminLayout>
</template>
