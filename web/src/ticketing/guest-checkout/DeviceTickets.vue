<script setup lang="ts">
/** The tickets that this device has bought or received without an account. Works offline. */
import { useQuery } from "@pinia/colada";
import { computed, ref } from "vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import DeviceOrderCard from "@/ticketing/guest-checkout/DeviceOrderCard.vue";
import {
  deviceOrders,
  forgetOrders,
  isKind,
  type DeviceOrder,
} from "@/ticketing/guest-checkout/deviceOrders";
import { isOver, refreshDeviceOrders } from "@/ticketing/guest-checkout/deviceTickets";
import { forgetGuestBuyer } from "@/ticketing/guest-checkout/storage";
import { isPaid } from "@/ticketing/ticketStatus";
import type { Ticket } from "@/ticketing/types";
import OwnWaitingLists from "@/ticketing/waiting-list/OwnWaitingLists.vue";
import { useActiveEntries } from "@/ticketing/waiting-list/queries";
import { userId } from "@/users/session";

const { error, isLoading } = useQuery({
  key: () => ["ticketing", "device orders", deviceOrders.value.map(({ token }) => token)],
  query: () => refreshDeviceOrders().then(() => true),
  staleTime: 0,
});
const entries = useActiveEntries();
const isConfirming = ref(false);

function isShown({ id, problem, copy }: DeviceOrder): boolean {
  // The account's own list shows an order that it has claimed.
  if (problem) return problem !== "claimed" || !userId.value;
  const isAwaited = isKind(id, "order") && copy?.tickets.some(isAwaitingPayment);
  return Boolean(isKind(id, "contact") || isAwaited || copy?.tickets.some(isPaid));
}

function isAwaitingPayment({ status, attendeeName }: Ticket): boolean {
  // The tickets of a cart have no names yet.
  return status.value === "PENDING_PAYMENT" && attendeeName !== "";
}

/** Sorts upcoming events by date, and everything else after them. */
function rank({ copy }: DeviceOrder): string {
  return copy?.event && !isOver(copy.event) ? `0${copy.event.date}` : "1";
}

const orders = computed(() =>
  deviceOrders.value.filter(isShown).sort((a, b) => rank(a).localeCompare(rank(b))),
);
const fetchedAt = computed(() => orders.value.find(({ copy }) => copy)?.copy?.fetchedAt);

function forgetAll(): void {
  isConfirming.value = false;
  forgetOrders(...deviceOrders.value.map(({ id }) => id));
  forgetGuestBuyer();
  document.querySelector("h1")?.focus();
}
</script>

<template>
  <OwnWaitingLists v-if="!userId" status="offered" />
  <section v-if="orders.length" class="stack">
    <h2 :class="{ unseen: !userId }">{{ t("deviceOrders.title") }}</h2>
    <p v-if="error && fetchedAt" class="notice" role="status">
      {{ t("ticketing.offlineNotice", { moment: formatDateTime(fetchedAt) }) }}
    </p>
    <DeviceOrderCard v-for="order in orders" :key="order.id" :order="order" />
  </section>
  <template v-else-if="!userId && !entries.length">
    <div v-if="isLoading && deviceOrders.length" class="skeleton" aria-busy="true" />
    <p v-else-if="error" class="notice" role="alert">{{ t("problem.offlineRetry") }}</p>
    <EmptyNotice v-else :text="t('deviceOrders.none')">
      <RouterLink :to="{ name: 'explore' }" class="button main">
        {{ t("ticketing.find") }}
      </RouterLink>
    </EmptyNotice>
  </template>
  <OwnWaitingLists v-if="!userId" status="waiting" />
  <p v-if="orders.length || entries.some(({ linkToken }) => linkToken)">
    <button type="button" class="button plain" @click="isConfirming = true">
      {{ t("deviceOrders.forget") }}
    </button>
  </p>
  <ModalDialog v-model="isConfirming" :title="t('deviceOrders.forget')">
    <p>{{ t("deviceOrders.forgetHint") }}</p>
    <p>
      <button type="button" class="button danger" @click="forgetAll">
        {{ t("deviceOrders.forget") }}
      </button>
    </p>
  </ModalDialog>
</template>

<style scoped>
.skeleton {
  min-block-size: 12rem;
}
</style>
