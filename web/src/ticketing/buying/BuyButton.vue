<script setup lang="ts">
/** The link to the checkout. On phones it sticks to the bottom of the screen. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { usePromotion } from "@/ticketing/buying/promotion";
import StickyBar from "@/ticketing/buying/StickyBar.vue";
import { nextPrice, priceLabel } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";

const { eventId, types, count } = defineProps<{
  eventId: string;
  types: TicketType[];
  /** The number of selected tickets. */
  count: number;
}>();

const cheapest = computed(() =>
  types.reduce((lowest, type) => (nextPrice(type) < nextPrice(lowest) ? type : lowest)),
);
const fromPrice = computed(() =>
  types.length > 1 && types.some(({ price }) => price)
    ? t("ticketing.from", {
        price: formatMoney(nextPrice(cheapest.value), cheapest.value.currency),
      })
    : priceLabel(cheapest.value),
);
// The total depends on fees, phases and codes, so only the checkout shows it.
const summary = computed(() =>
  count > 1 || (count && types.length > 1) ? t("orders.ticketCount", { count }) : fromPrice.value,
);
// In several languages, the usual label means "buy tickets".
const label = computed(() =>
  t(cheapest.value.price ? "ticketing.get" : "ticketing.getWithoutPaying"),
);
const promotion = usePromotion();
const checkout = computed(() => ({
  name: "checkout",
  params: { id: eventId },
  query: promotion.value,
}));
</script>

<template>
  <p class="wide">
    <RouterLink :to="checkout" class="button main">{{ label }}</RouterLink>
  </p>
  <StickyBar :text="summary">
    <RouterLink :to="checkout" class="button main">{{ label }}</RouterLink>
  </StickyBar>
</template>

<style scoped>
@media (width < 48rem) {
  .wide {
    display: none;
  }
}
</style>
