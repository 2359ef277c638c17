<script setup lang="ts">
/** The payment that a verdict calls for: a ticket after a missed cut-off, or a table's balance. */
import { computed, shallowRef, watch } from "vue";
import { t } from "@/kit/language";
import { formatMinor } from "@/ticketing/box-office/amounts";
import type { BoxOfficeState } from "@/ticketing/box-office/api";
import { offerAfterCutOff, type CurrentOffer, type LateGuest } from "@/ticketing/box-office/offers";
import { balanceOf, type Balance } from "@/ticketing/box-office/tables";
import { typeName } from "@/ticketing/offers";
import type { Outcome } from "@/ticketing/scanner/scanning";
import type { Device } from "@/ticketing/scanner/store";

const { outcome, device, state, offers } = defineProps<{
  outcome: Outcome;
  device: Device;
  state: BoxOfficeState;
  offers: CurrentOffer[];
}>();
const emit = defineEmits<{ ticket: [guest: LateGuest]; balance: [balance: Balance] }>();

const offer = computed(() => {
  const { verdict, ticket } = outcome;
  return verdict === "cut-off" && ticket ? offerAfterCutOff(offers, ticket.typeId) : undefined;
});
const balance = shallowRef<Balance>();

watch(
  () => outcome,
  async (scanned) => {
    balance.value = undefined;
    const due = scanned.ticket && (await balanceOf(device, state, scanned.ticket));
    if (scanned === outcome) balance.value = due;
  },
  { immediate: true },
);
</script>

<template>
  <button
    v-if="offer && outcome.ticket"
    type="button"
    class="button"
    @click="emit('ticket', { ticketId: outcome.ticket.id, typeId: offer.typeId })"
  >
    {{ t("till.offer", { name: typeName(offer.name), price: formatMinor(offer.price, state) }) }}
  </button>
  <button v-if="balance" type="button" class="button" @click="emit('balance', balance)">
    {{ t("till.takeBalance", { amount: formatMinor(balance.amount, state) }) }}
  </button>
</template>
