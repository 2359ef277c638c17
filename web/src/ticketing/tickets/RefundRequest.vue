<script setup lang="ts">
/** Returns some or all paid tickets of one order, or its whole table, after showing the exact refund. */
import { computed, ref } from "vue";
import type { Event } from "@/events/queries";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { formatVenueDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import ContactOrganizer from "@/ticketing/guest-checkout/ContactOrganizer.vue";
import { typeName } from "@/ticketing/offers";
import {
  isNotRefundable,
  isReturnable,
  returnErrorMessage,
  useReturn,
  useReturnQuote,
} from "@/ticketing/tickets/returns";
import type { Ticket } from "@/ticketing/types";

const { orderId, tickets, event } = defineProps<{
  orderId: string;
  tickets: Ticket[];
  event: Event | undefined;
}>();

const isOpen = ref(false);
// The button stays after the last ticket is returned, because the dialog restores focus to it.
const wasOpened = ref(false);
const checkedIds = ref<string[]>([]);
const returnable = computed(() => tickets.filter(isReturnable));
const ticketIds = computed(() =>
  returnable.value.map(({ id }) => id).filter((id) => checkedIds.value.includes(id)),
);
const isTable = computed(() => tickets.some(({ table }) => table));
const title = computed(() => t(isTable.value ? "tables.cancel" : "ticketing.requestRefund"));
const { quote, error, refetch } = useReturnQuote(orderId, () => {
  if (!isOpen.value) return [];
  return isTable.value ? "all" : ticketIds.value;
});
const submission = useReturn(orderId, () => {
  isOpen.value = false;
  showToast(t(isTable.value ? "tables.cancelled" : "returns.done"));
});
const canConfirm = computed(() => quote.value !== undefined && !submission.isLoading.value);

function open(): void {
  if (!returnable.value.length) return;
  submission.reset();
  // A transferred ticket can be returned only after a move, so it must not block the buyer's own.
  const own = returnable.value.filter(({ isTransferred }) => !isTransferred);
  checkedIds.value = (own.length ? own : returnable.value).map(({ id }) => id);
  isOpen.value = true;
  wasOpened.value = true;
}

function confirm(): void {
  if (!quote.value || !canConfirm.value) return;
  submission.mutate({
    ticketIds: quote.value.ticketIds,
    expectedAmount: quote.value.amount.amount,
  });
}
</script>

<template>
  <template v-if="returnable.length || wasOpened">
    <button type="button" class="button" :aria-disabled="!returnable.length" @click="open">
      {{ title }}<slot />
    </button>
    <ModalDialog v-model="isOpen" :title="title">
      <p v-if="isTable">{{ t("tables.cancelHint") }}</p>
      <fieldset v-else-if="returnable.length" class="stack small">
        <legend>{{ t("returns.choose") }}</legend>
        <label v-for="ticket in returnable" :key="ticket.id">
          <input v-model="checkedIds" type="checkbox" :value="ticket.id" />
          <span>
            <strong>{{
              ticket.isTransferred ? t("transfers.transferred") : ticket.attendeeName
            }}</strong>
            · {{ typeName(ticket.type) }}
          </span>
          <span class="number">{{ formatPrice(ticket.price) }}</span>
        </label>
      </fieldset>
      <p v-if="submission.error.value && !isNotRefundable(error)" class="notice bad" role="alert">
        {{ returnErrorMessage(submission.error.value) }}
      </p>
      <div v-if="returnable.length" class="stack small outcome" role="status">
        <p v-if="!ticketIds.length">{{ t("ticketing.chooseOne") }}</p>
        <template v-else-if="quote && (!isTable || returnable.some(({ price }) => price.amount))">
          <p class="row apart strong amount">
            <span>{{ t("returns.amount") }}</span>
            <span class="number">{{ formatPrice(quote.amount) }}</span>
          </p>
          <p>
            {{
              t(`returns.reason.${quote.reason}`, {
                percent: quote.percent,
                moment: formatVenueDateTime(quote.validUntil, event?.timeZone),
              })
            }}
          </p>
          <p v-if="returnable.some(({ addOns }) => addOns?.some(({ redeemed }) => redeemed))">
            {{ t("returns.redeemedAddOns") }}
          </p>
          <p class="quiet">{{ t("returns.warning") }} {{ t("returns.paymentMethod") }}</p>
        </template>
        <p v-else-if="isNotRefundable(error)">
          {{ t("returns.notRefundable") }}
          <template v-if="isTable">{{ t("tables.returnWhole") }}</template>
        </p>
        <p v-else-if="error" class="row apart">
          {{ t("returns.quoteUnavailable") }}
          <button type="button" class="button" @click="refetch">{{ t("retry") }}</button>
        </p>
        <div v-else-if="!quote" class="skeleton" aria-busy="true" />
      </div>
      <div class="row small">
        <button
          v-if="returnable.length"
          type="button"
          class="button danger"
          :aria-disabled="!canConfirm"
          @click="confirm"
        >
          {{ isTable ? title : t("returns.confirm", { count: ticketIds.length }) }}
        </button>
        <ContactOrganizer v-if="event && !event.isHidden" :event="event" />
      </div>
    </ModalDialog>
  </template>
</template>

<style scoped>
legend {
  font: inherit;
  font-weight: 650;
}

label {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr) auto;
  gap: 0.75rem;
  align-items: center;
  min-block-size: 2.75rem;
  overflow-wrap: anywhere;
}

.outcome {
  padding-block-start: var(--gap);
  border-block-start: 1px solid var(--line);
}

.amount {
  font-size: var(--step-1);
}

.skeleton {
  min-block-size: 7rem;
}
</style>
