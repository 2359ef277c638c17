<script setup lang="ts">
/** One ticket type with its price, and keys that select a usual number of guests with one tap. */
import { computed } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import { locale, t } from "@/kit/language";
import { formatMinor, type Currency } from "@/ticketing/box-office/amounts";
import type { CurrentOffer } from "@/ticketing/box-office/offers";
import { typeName } from "@/ticketing/offers";

const {
  offer,
  isOffline,
  room,
  timeZone = undefined,
} = defineProps<{
  offer: CurrentOffer;
  currency: Currency;
  isOffline: boolean;
  /** How many more tickets the sale can have. */
  room: number;
  timeZone?: string;
}>();
const quantity = defineModel<number>({ required: true });

const KEYS = [1, 2, 3, 4];
const LOW_STOCK = 20;

const available = computed(() => (isOffline ? offer.allotment : offer.left));
const limit = computed(() => Math.min(available.value, quantity.value + room));
const details = computed(() => {
  const count = available.value;
  const options = { timeStyle: "short", timeZone } as const;
  const time = offer.until && new Date(offer.until).toLocaleTimeString(locale.value, options);
  const stock = isOffline
    ? t("till.leftOffline", { count })
    : count <= LOW_STOCK && t("till.left", { count });
  return [time && t("scanner.validUntil", { time }), stock].filter(Boolean).join(" · ");
});
</script>

<template>
  <div class="offer" role="group" :aria-label="typeName(offer.name)">
    <p class="row small apart">
      <span class="strong name">
        {{ typeName(offer.name) }} · {{ formatMinor(offer.price, currency) }}
      </span>
      <span class="quiet small">{{ details }}</span>
    </p>
    <div class="keys number">
      <button
        v-for="key in KEYS"
        :key
        type="button"
        :class="['button', { main: quantity === key }]"
        :aria-pressed="quantity === key"
        :disabled="key > limit && quantity !== key"
        @click="quantity = quantity === key ? 0 : key"
      >
        {{ key }}
      </button>
      <button
        type="button"
        :class="['button', { main: quantity > KEYS.length }]"
        :disabled="quantity >= limit"
        @click="quantity += 1"
      >
        <template v-if="quantity > KEYS.length">{{ quantity }}</template>
        <AppIcon name="plus" />
        <span class="unseen">{{ t("till.oneMore") }}</span>
      </button>
    </div>
  </div>
</template>

<style scoped>
.offer {
  display: grid;
  gap: 0.25rem;
}

.name {
  font-size: var(--step-1);
  overflow-wrap: anywhere;
}

.keys {
  display: grid;
  grid-template-columns: repeat(5, minmax(0, 1fr));
  gap: var(--gap-small);
}

.keys .button {
  position: relative;
  gap: 0;
  /* A focused key must not be hidden behind the tenders. */
  scroll-margin-block-end: 12rem;
  padding: 0;
  border-radius: var(--radius);
  font-size: var(--step-2);
}

.keys .main {
  color: var(--on-lamp);
}
</style>
