<script setup lang="ts">
/** A ticket type with its price and availability. The slot holds controls such as the quantity. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import type { Prices } from "@/ticketing/buying/purchase";
import {
  includesFee,
  nextPrice,
  offerNotes,
  phaseName,
  priceLabel,
  typeName,
  type BuyerTicketType,
} from "@/ticketing/offers";
import { useConversion } from "@/ticketing/prices/currency";

/** `reserved` has the prices of the buyer's unpaid order, which replace the current price. */
const { type, reserved = undefined } = defineProps<{ type: BuyerTicketType; reserved?: Prices }>();

const reservedPrices = computed(() =>
  (reserved?.lines ?? [])
    .filter(({ ticketTypeId }) => ticketTypeId === type.id)
    .map(({ price }) => formatPrice(price))
    .join(" / "),
);
const { approximate } = useConversion(() => type.currency);
const priceNotes = computed(() =>
  [includesFee(type) ? t("prices.includesFee") : "", approximate(nextPrice(type))].filter(Boolean),
);
</script>

<template>
  <li class="row apart">
    <div class="text">
      <p class="name">{{ typeName(type.type) }}</p>
      <p v-if="!reservedPrices && phaseName(type)" class="small strong phase">
        {{ phaseName(type) }}
      </p>
      <p v-if="type.isHidden" class="small strong unlocked">{{ t("codeEntry.unlocked") }}</p>
      <template v-if="reservedPrices">
        <p class="strong number">{{ reservedPrices }}</p>
        <p class="quiet small">{{ t("ticketing.reservedPrice") }}</p>
      </template>
      <template v-else-if="$slots.default">
        <p class="strong number">{{ priceLabel(type) }}</p>
        <p v-if="priceNotes.length" class="quiet small">{{ priceNotes.join(" · ") }}</p>
      </template>
      <p v-if="type.description" class="small prose">{{ type.description }}</p>
      <p v-for="note in reservedPrices ? [] : offerNotes(type)" :key="note" class="quiet small">
        {{ note }}
      </p>
    </div>
    <div v-if="!$slots.default" class="cost">
      <p class="strong number price">{{ priceLabel(type) }}</p>
      <p v-for="note in priceNotes" :key="note" class="quiet small">{{ note }}</p>
    </div>
    <slot />
  </li>
</template>

<style scoped>
li {
  padding-block: 0.75rem;
  border-block-end: 1px solid var(--line);
}

.text {
  flex: 1 1 8rem;
}

.name {
  font: 700 var(--step-1) / 1.2 var(--display);
}

.phase {
  color: var(--accent);
  overflow-wrap: anywhere;
}

.unlocked {
  color: var(--good);
}

.cost {
  margin-inline-start: auto;
  text-align: end;
}

.price {
  font-size: var(--step-1);
}
</style>
