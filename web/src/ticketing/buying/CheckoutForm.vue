<script setup lang="ts">
/** The checkout form: ticket quantities, attendee names and the total. */
import { useMutation } from "@pinia/colada";
import { computed, nextTick, ref, useTemplateRef, watch, watchEffect } from "vue";
import { ApiError } from "@/api/errors";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import AttendeeNames from "@/ticketing/buying/AttendeeNames.vue";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import {
  buy,
  saveSelection,
  heldItems,
  buyerName,
  loadPurchase,
  type Item,
} from "@/ticketing/buying/purchase";
import QuantityField from "@/ticketing/buying/QuantityField.vue";
import TicketOffer from "@/ticketing/buying/TicketOffer.vue";
import { MAX_TICKETS, maxQuantity, typeName } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const { eventId, types } = defineProps<{ eventId: string; types: TicketType[] }>();
const emit = defineEmits<{ changed: [] }>();

/** The ticket types, with the buyer's own held tickets counted as available. */
const offered = computed(() =>
  types.map((type) => {
    const heldCount = heldItems(eventId).filter((item) => item.ticketTypeId === type.id).length;
    return { ...type, availableQuantity: type.availableQuantity + heldCount };
  }),
);
const form = useTemplateRef("form");
const items = ref<Item[]>(loadPurchase(eventId)?.items ?? defaultItems());
const isSubmitted = ref(false);
const isWaiting = ref(false);
const total = computed(() => {
  const prices = new Map(types.map((type) => [type.id, type.price]));
  return items.value.reduce((sum, item) => sum + (prices.get(item.ticketTypeId) ?? 0), 0);
});

const { mutate, error, isLoading } = useMutation({
  mutation: () =>
    buy(eventId, items.value, () => (isWaiting.value = true), {
      expectedTotal: total.value,
      expectedCurrency: types[0]?.currency,
    }),
  onSuccess: ({ url }) => location.assign(url),
  onError: (failure) => {
    if (failure instanceof ApiError && [404, 409].includes(failure.status)) emit("changed");
  },
  onSettled: () => (isWaiting.value = false),
});

watch(items, () => saveSelection(eventId, items.value), { deep: true });
// Drop items of deleted ticket types, which no longer have a field for removing them.
watchEffect(() => {
  const stillOffered = items.value.filter((item) =>
    types.some(({ id }) => id === item.ticketTypeId),
  );
  if (stillOffered.length < items.value.length) items.value = stillOffered;
});

/** Preselects one ticket if exactly one ticket type is on sale. */
function defaultItems(): Item[] {
  const onSale = types.filter(maxQuantity);
  return onSale.length === 1 && onSale[0]
    ? [{ ticketTypeId: onSale[0].id, attendeeName: buyerName() }]
    : [];
}

function count({ id }: TicketType): number {
  return items.value.filter((item) => item.ticketTypeId === id).length;
}

/** Sets a ticket type's quantity, preserving the item order and the entered names. */
function setCount(changed: TicketType, quantity: number): void {
  items.value = types.flatMap((type) => {
    const itemsOfType = items.value.filter((item) => item.ticketTypeId === type.id);
    if (type.id !== changed.id) return itemsOfType;
    const added = Array.from({ length: Math.max(quantity - itemsOfType.length, 0) }, () => ({
      ticketTypeId: type.id,
      attendeeName: "",
    }));
    return [...itemsOfType, ...added].slice(0, quantity);
  });
  if (items.value.length === 1 && items.value[0]) items.value[0].attendeeName ||= buyerName();
}

function quantityError(type: TicketType): string {
  if (count(type) > maxQuantity(type)) return t("ticketing.fewer", { count: maxQuantity(type) });
  const isFirst = type.id === offered.value.find(maxQuantity)?.id;
  if (isFirst && items.value.length > MAX_TICKETS)
    return t("ticketing.most", { count: MAX_TICKETS });
  return isSubmitted.value && isFirst && !items.value.length ? t("ticketing.chooseOne") : "";
}

async function pay(): Promise<void> {
  isSubmitted.value = true;
  await nextTick();
  const invalidField = form.value?.querySelector<HTMLElement>("[aria-invalid]");
  if (invalidField) invalidField.focus();
  else if (items.value.length && !isLoading.value) mutate();
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="pay">
    <ul class="offers">
      <TicketOffer v-for="type in offered" :key="type.id" :type="type">
        <QuantityField
          v-if="maxQuantity(type) || count(type)"
          :label="typeName(type.type)"
          :max="maxQuantity(type)"
          :error="quantityError(type)"
          :model-value="count(type)"
          @update:model-value="setCount(type, $event)"
        />
      </TicketOffer>
    </ul>
    <AttendeeNames v-if="items.length" v-model="items" :types="types" />
    <p class="row apart total" aria-live="polite">
      <span>{{ t("ticketing.total", { count: items.length }) }}</span>
      <strong class="number">{{ formatMoney(total, types[0]?.currency ?? "USD") }}</strong>
    </p>
    <p v-if="total" class="quiet small">{{ t("ticketing.refunds") }}</p>
    <p v-if="isWaiting" class="notice" role="status">{{ t("ticketing.busy") }}</p>
    <VerifyEmail v-else-if="needsVerification(error)" @retry="pay" />
    <p v-else-if="error" class="notice bad" role="alert">{{ checkoutErrorMessage(error) }}</p>
    <button class="button main" :aria-disabled="isLoading">
      {{ items.length && !total ? t("ticketing.take") : t("ticketing.pay") }}
    </button>
  </form>
</template>

<style scoped>
.total {
  font-size: var(--step-1);
}
</style>
