<script setup lang="ts">
/** One of the user's tickets, with its state and the actions that are possible for it. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import TicketAddOns from "@/ticketing/add-ons/TicketAddOns.vue";
import { typeName } from "@/ticketing/offers";
import { useSaleTerms, useTicketTypes } from "@/ticketing/queries";
import TableSeat from "@/ticketing/tables/TableSeat.vue";
import ReturnTicket from "@/ticketing/tickets/ReturnTicket.vue";
import { isUnused, ticketStatusLabel } from "@/ticketing/ticketStatus";
import { useSentTransfers } from "@/ticketing/transfers/queries";
import ReturnReceivedTicket from "@/ticketing/transfers/ReturnReceivedTicket.vue";
import TransferTicket from "@/ticketing/transfers/TransferTicket.vue";
import type { Ticket } from "@/ticketing/types";
import ResellTicket from "@/ticketing/waiting-list/ResellTicket.vue";
import { canResell, costMoney } from "@/ticketing/waiting-list/rules";

const { ticket, event } = defineProps<{ ticket: Ticket; event: Event | undefined }>();
const emit = defineEmits<{ show: [] }>();

const isListed = computed(() => ticket.resaleStatus === "listed");
// A used ticket keeps its code if re-entry is allowed or an add-on is left.
const isAvailable = computed(() => event?.status !== "CANCELLED" && isUnused(ticket, event?.date));
const canChangeHolder = computed(() => {
  if (!event || event.isHidden || !(isAvailable.value || isListed.value)) return false;
  return event.status === "PUBLISHED" || Boolean(event.ongoing);
});
const { data: terms } = useSaleTerms(() => (canChangeHolder.value ? ticket.eventId : ""));
const { data: types } = useTicketTypes(() =>
  canChangeHolder.value && costMoney(ticket) ? ticket.eventId : "",
);
const transfers = useSentTransfers(ticket.userId);
const transfer = computed(() =>
  transfers.value.find(({ ticketId, status }) => ticketId === ticket.id && status === "offered"),
);
// An open link can still be withdrawn after the organizer has switched transfers off.
const showsTransfer = computed(
  () =>
    isAvailable.value &&
    (transfer.value || (canChangeHolder.value && terms.value?.allowsTransfers)),
);
const showsResale = computed(() => {
  if (isListed.value) return true;
  const type = types.value?.find(({ id }) => id === ticket.ticketTypeId);
  return !transfer.value && type && terms.value && canResell(ticket, type, terms.value);
});
const showsReturn = computed(
  () => isAvailable.value && !ticket.table && !costMoney(ticket) && event?.status === "PUBLISHED",
);
const showsRefund = computed(
  () =>
    ticket.isReceived &&
    !ticket.table &&
    costMoney(ticket) &&
    !ticket.isRefundExcluded &&
    (isAvailable.value || isListed.value || ticket.isUsedWithoutCode),
);
const note = computed(() => {
  if (isListed.value) return t("resale.notValid");
  if (ticket.resaleStatus === "resold")
    return t(ticket.isReceived ? "resale.resoldForBuyer" : "resale.resoldNote");
  if (ticket.code && ticket.status.value === "USED") {
    const hasAddOnLeft = ticket.addOns?.some(({ quantity, redeemed }) => redeemed < quantity);
    return t(hasAddOnLeft ? "addOns.showTicket" : "ticketing.reentryHint");
  }
  if (!transfer.value || !isAvailable.value) return "";
  return t("transfers.pending", { moment: formatDateTime(transfer.value.expiresAt) });
});
</script>

<template>
  <li class="stack small">
    <div class="row apart">
      <span class="text">
        <span class="strong">{{ ticket.attendeeName }}</span>
        <span class="quiet small line">
          {{ [typeName(ticket.type), ticketStatusLabel(ticket)].filter(Boolean).join(" · ") }}
        </span>
        <TicketAddOns :ticket="ticket" />
        <span class="quiet small line">
          {{
            ticket.isReceived
              ? t("transfers.received")
              : t("ticketing.order", { number: ticket.orderNumber })
          }}
        </span>
      </span>
      <button v-if="ticket.code" type="button" class="button main" @click="emit('show')">
        <AppIcon name="ticket" />{{ t("ticketing.show") }}
        <span class="unseen">{{ ticket.attendeeName }}</span>
      </button>
    </div>
    <TableSeat v-if="ticket.table" :seat="ticket.table" :event="event" />
    <p v-if="note" class="notice small">{{ note }}</p>
    <div v-if="showsTransfer || showsResale || showsReturn || showsRefund" class="row small">
      <TransferTicket v-if="showsTransfer" :ticket="ticket" :transfer="transfer" />
      <ResellTicket v-if="showsResale" :ticket="ticket" />
      <ReturnTicket v-if="showsReturn" :ticket="ticket" />
      <ReturnReceivedTicket v-if="showsRefund" :ticket="ticket" :time-zone="event?.timeZone" />
    </div>
  </li>
</template>

<style scoped>
li + li {
  padding-block-start: var(--gap);
  border-block-start: 1px solid var(--line);
}

.main {
  flex: none;
}

.text {
  flex: 1 1 8rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}

.line {
  display: block;
}
</style>
