<script setup lang="ts">
/** A ticket type with its price and availability. The slot holds controls such as the quantity. */
import { offerNotes, priceLabel, typeName } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";

const { type } = defineProps<{ type: TicketType }>();
</script>

<template>
  <li class="row apart">
    <div class="text">
      <p class="name">{{ typeName(type.type) }}</p>
      <p v-if="$slots.default" class="strong number">{{ priceLabel(type) }}</p>
      <p v-if="type.description" class="small prose">{{ type.description }}</p>
      <p v-for="note in offerNotes(type)" :key="note" class="quiet small">{{ note }}</p>
    </div>
    <p v-if="!$slots.default" class="strong number price">{{ priceLabel(type) }}</p>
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

.price {
  font-size: var(--step-1);
}
</style>
