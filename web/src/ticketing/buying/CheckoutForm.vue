<script setup lang="ts">
/** How many of what, for whom, and what that costs. */
import { useMutation } from "@pinia/colada";
import { computed, nextTick, ref, useTemplateRef, watch, watchEffect } from "vue";
import { Failure } from "@/api/failure";
import { t } from "@/kit/language";
import { money } from "@/kit/money";
import AmountField from "@/ticketing/buying/AmountField.vue";
import GuestNames from "@/ticketing/buying/GuestNames.vue";
import { MAX_TICKETS, most, typeName } from "@/ticketing/offers";
import { buy, choose, held, ownName, recall, type Item } from "@/ticketing/buying/purchase";
import type { TicketType } from "@/ticketing/queries";
import { refusal } from "@/ticketing/buying/refusals";
import TicketOffer from "@/ticketing/buying/TicketOffer.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const { eventId, types } = defineProps<{ eventId: string; types: TicketType[] }>();
const emit = defineEmits<{ changed: [] }>();

/** What is held for this very buyer can be had by them. */
const offered = computed(() =>
  types.map((type) => {
    const own = held(eventId).filter((item) => item.ticketTypeId === type.id).length;
    return { ...type, availableQuantity: type.availableQuantity + own };
  }),
);
const form = useTemplateRef("form");
const items = ref<Item[]>(recall(eventId)?.items ?? first());
const isTried = ref(false);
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
    if (failure instanceof Failure && [404, 409].includes(failure.status)) emit("changed");
  },
  onSettled: () => (isWaiting.value = false),
});

watch(items, () => choose(eventId, items.value), { deep: true });
// A type that was withdrawn has no field by which it could be taken out.
watchEffect(() => {
  const sold = items.value.filter((item) => types.some(({ id }) => id === item.ticketTypeId));
  if (sold.length < items.value.length) items.value = sold;
});

/** One ticket, where there is only one kind to choose. */
function first(): Item[] {
  const open = types.filter(most);
  return open.length === 1 && open[0]
    ? [{ ticketTypeId: open[0].id, attendeeName: ownName() }]
    : [];
}

function count({ id }: TicketType): number {
  return items.value.filter((item) => item.ticketTypeId === id).length;
}

/** Keeps the order of the types, and the names that were typed. */
function setCount(changed: TicketType, wanted: number): void {
  items.value = types.flatMap((type) => {
    const own = items.value.filter((item) => item.ticketTypeId === type.id);
    if (type.id !== changed.id) return own;
    const added = Array.from({ length: Math.max(wanted - own.length, 0) }, () => ({
      ticketTypeId: type.id,
      attendeeName: "",
    }));
    return [...own, ...added].slice(0, wanted);
  });
  if (items.value.length === 1 && items.value[0]) items.value[0].attendeeName ||= ownName();
}

function problem(type: TicketType): string {
  if (count(type) > most(type)) return t("ticketing.fewer", { count: most(type) });
  const isFirst = type.id === offered.value.find(most)?.id;
  if (isFirst && items.value.length > MAX_TICKETS)
    return t("ticketing.most", { count: MAX_TICKETS });
  return isTried.value && isFirst && !items.value.length ? t("ticketing.chooseOne") : "";
}

async function pay(): Promise<void> {
  isTried.value = true;
  await nextTick();
  const wrong = form.value?.querySelector<HTMLElement>("[aria-invalid]");
  if (wrong) wrong.focus();
  else if (items.value.length && !isLoading.value) mutate();
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="pay">
    <ul class="offers">
      <TicketOffer v-for="type in offered" :key="type.id" :type="type">
        <AmountField
          v-if="most(type) || count(type)"
          :label="typeName(type.type)"
          :most="most(type)"
          :error="problem(type)"
          :model-value="count(type)"
          @update:model-value="setCount(type, $event)"
        />
      </TicketOffer>
    </ul>
    <GuestNames v-if="items.length" v-model="items" :types="types" />
    <p class="row apart total" aria-live="polite">
      <span>{{ t("ticketing.total", { count: items.length }) }}</span>
      <strong class="number">{{ money(total, types[0]?.currency ?? "USD") }}</strong>
    </p>
    <p v-if="total" class="quiet small">{{ t("ticketing.refunds") }}</p>
    <p v-if="isWaiting" class="notice" role="status">{{ t("ticketing.busy") }}</p>
    <VerifyEmail v-else-if="needsVerification(error)" @retry="pay" />
    <p v-else-if="error" class="notice bad" role="alert">{{ refusal(error) }}</p>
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
