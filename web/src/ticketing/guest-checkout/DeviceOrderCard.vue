<script setup lang="ts">
/** One order, received ticket or conversation of a guest buyer, from its offline copy. */
import { computed } from "vue";
import { eventRoute } from "@/events/routes";
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import ContactOrganizer from "@/ticketing/guest-checkout/ContactOrganizer.vue";
import { forgetOrders, isKind, type DeviceOrder } from "@/ticketing/guest-checkout/deviceOrders";
import GuestData from "@/ticketing/guest-checkout/GuestData.vue";
import EventSummary from "@/ticketing/tickets/EventSummary.vue";
import HeldTickets from "@/ticketing/tickets/HeldTickets.vue";
import { isPaid } from "@/ticketing/ticketStatus";

const { order } = defineProps<{ order: DeviceOrder }>();

const isContact = isKind(order.id, "contact");
const { data: contactedEvent } = useEvent(() => (isContact ? (order.eventId ?? "") : ""));
const event = computed(() => order.copy?.event ?? contactedEvent.value);
const tickets = computed(() => order.copy?.tickets.filter(isPaid) ?? []);
</script>

<template>
  <article class="panel stack">
    <EventSummary v-if="event" :event="event">
      <h3 v-if="event.isHidden">{{ event.title }}</h3>
      <h3 v-else>
        <RouterLink :to="eventRoute(event)">{{ event.title }}</RouterLink>
      </h3>
    </EventSummary>
    <template v-if="order.problem">
      <p class="notice">{{ t(`deviceOrders.${order.problem}`) }}</p>
      <p class="row small">
        <RouterLink
          v-if="order.problem === 'claimed'"
          :to="{ name: 'signIn', query: { next: $route.path } }"
          class="button main"
        >
          {{ t("signIn") }}
        </RouterLink>
        <RouterLink v-else :to="{ name: 'guestOrders' }" class="button main">
          {{ t("guestOrder.find") }}
        </RouterLink>
        <button type="button" class="button" @click="forgetOrders(order.id)">
          {{ t("close") }}
        </button>
      </p>
    </template>
    <template v-else>
      <HeldTickets v-if="tickets.length" :event="event" :tickets="tickets" />
      <p v-else class="notice">
        {{ t(isContact ? "guestMessage.sent" : "orders.status.pending") }}
      </p>
      <div class="row small">
        <RouterLink
          v-if="isKind(order.id, 'order')"
          :to="{ name: 'guestOrder', params: { id: order.id } }"
          class="button"
        >
          {{ t("confirmation.viewOrder") }}
        </RouterLink>
        <ContactOrganizer v-if="event && !event.isHidden" :event="event" />
      </div>
      <details v-if="!isKind(order.id, 'order')">
        <summary>{{ t("guestOrder.data.title") }}</summary>
        <GuestData
          :access="{ orderId: order.id, token: order.token }"
          @erased="forgetOrders(order.id)"
        />
      </details>
    </template>
  </article>
</template>
