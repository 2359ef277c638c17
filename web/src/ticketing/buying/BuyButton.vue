<script setup lang="ts">
/** The way to the checkout; on phones it stays at the lower edge for as long as the page is there. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { price } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/queries";

const { eventId, types } = defineProps<{ eventId: string; types: TicketType[] }>();

const least = computed(() => types.reduce((one, other) => (other.price < one.price ? other : one)));
const from = computed(() =>
  types.length > 1 && least.value.price
    ? t("ticketing.from", { price: price(least.value) })
    : price(least.value),
);
const checkout = computed(() => ({ name: "checkout", params: { id: eventId } }));
</script>

<template>
  <p class="wide">
    <RouterLink :to="checkout" class="button main">{{ t("ticketing.get") }}</RouterLink>
  </p>
  <!-- At the end of the page it has a place of its own there, and so covers nothing. -->
  <Teleport defer to="#content">
    <p class="row apart edge">
      <span class="strong number">{{ from }}</span>
      <RouterLink :to="checkout" class="button main">{{ t("ticketing.get") }}</RouterLink>
    </p>
  </Teleport>
</template>

<style scoped>
.edge {
  position: sticky;
  inset-block-end: var(--bar);
  z-index: 4;
  padding: 0.6rem 1rem;
  background: var(--raised);
  border-block-start: 1px solid var(--line);
}

@media (width < 48rem) {
  .wide {
    display: none;
  }
}

@media (width >= 48rem) {
  .edge {
    display: none;
  }
}
</style>

<style>
/* What gets the focus is scrolled above the button. */
@media (width < 48rem) {
  html:has(#content > .edge) {
    scroll-padding-block-end: calc(var(--bar) + 5.5rem);
  }
}
</style>
