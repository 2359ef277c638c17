<script setup lang="ts">
/** Selects tickets, and completes their sale with one tap on the tender. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMinor, type Currency } from "@/ticketing/box-office/amounts";
import type { Tender } from "@/ticketing/box-office/api";
import OfferKeys from "@/ticketing/box-office/OfferKeys.vue";
import { countTickets, MAX_TICKETS_PER_SALE } from "@/ticketing/box-office/offers";
import type { Cart } from "@/ticketing/box-office/useCart";

const { cart, timeZone = undefined } = defineProps<{
  cart: Cart;
  currency: Currency;
  isOffline: boolean;
  timeZone?: string;
}>();
const emit = defineEmits<{ sell: [tender: Tender] }>();

const count = computed(() => countTickets(cart.lines.value));
const isFree = computed(() => count.value > 0 && cart.total.value === 0);
</script>

<template>
  <OfferKeys
    v-for="offer in cart.offers.value"
    :key="offer.typeId"
    :model-value="cart.quantities.value[offer.typeId] ?? 0"
    :offer
    :currency
    :is-offline
    :time-zone
    :room="MAX_TICKETS_PER_SALE - count"
    @update:model-value="cart.select(offer.typeId, $event)"
  />
  <div class="payment">
    <p class="row apart" aria-live="polite" aria-atomic="true">
      <span>{{ t("till.tickets", { count }) }}</span>
      <span class="total number">{{ formatMinor(cart.total.value, currency) }}</span>
    </p>
    <div class="tenders">
      <button v-if="isFree" type="button" class="button main" @click="emit('sell', 'free')">
        {{ t("till.admitFree") }}
      </button>
      <button
        v-for="tender in isFree ? [] : (['card', 'cash'] as const)"
        :key="tender"
        type="button"
        :class="['button', { main: tender === 'cash' }]"
        :aria-disabled="!count"
        @click="count && emit('sell', tender)"
      >
        {{ t(`till.tender.${tender}`) }}
      </button>
    </div>
  </div>
</template>

<style scoped>
/* The tenders stay above the mode switch when the ticket types need scrolling. */
.payment {
  position: sticky;
  inset-block-end: var(--modes-height);
  padding-block-end: 0.25rem;
  border-block-start: 1px solid var(--line);
  background: var(--ground);
}

.total {
  font: 700 var(--step-3) / 1.4 var(--display);
}

.tenders {
  display: flex;
  gap: var(--gap-small);
}

.payment .tenders .button {
  flex: 1;
  min-block-size: 4.25rem;
  border-radius: var(--radius-large);
  font-size: var(--step-1);
  line-height: 1.15;
}
</style>
