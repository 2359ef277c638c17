<script setup lang="ts">
/** The quantity of each add-on in the checkout. It shows nothing for an event without add-ons. */
import { useId, watchEffect } from "vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import {
  maxUnits,
  unitsOf,
  withinLimits,
  withUnits,
  type AddOn,
} from "@/ticketing/add-ons/selection";
import type { Item } from "@/ticketing/buying/purchase";
import QuantityField from "@/ticketing/buying/QuantityField.vue";

/** `held` are the tickets of the buyer's unpaid order, whose units count as available. */
const { addOns, held } = defineProps<{ addOns: AddOn[]; held: Item[] }>();
const items = defineModel<Item[]>({ required: true });

const FEW_UNITS = 10;
const titleId = useId();

watchEffect(() => {
  const available = withinLimits(items.value, addOns, held);
  if (available !== items.value) items.value = available;
});

function note(addOn: AddOn): string {
  const left = (addOn.available ?? Infinity) + unitsOf(held, addOn.id);
  if (!left) return t("ticketing.soldOut");
  if (left <= FEW_UNITS) return t("addOns.left", { count: left });
  return t("addOns.perTicket", { count: addOn.maxPerTicket });
}
</script>

<template>
  <section v-if="addOns.length && items.length" :aria-labelledby="titleId">
    <h3 :id="titleId">{{ t("addOns.title") }}</h3>
    <p class="quiet small">{{ t(items.length > 1 ? "addOns.hintSeveral" : "addOns.hint") }}</p>
    <ul class="add-ons">
      <li v-for="addOn in addOns" :key="addOn.id" class="row apart">
        <div class="text">
          <p class="strong">
            <bdi>{{ addOn.name }}</bdi> · <span class="number">{{ formatPrice(addOn.price) }}</span>
          </p>
          <p v-if="addOn.description" class="small">{{ addOn.description }}</p>
          <p class="quiet small">{{ note(addOn) }}</p>
        </div>
        <QuantityField
          v-if="maxUnits(addOn, items, held)"
          :label="addOn.name"
          :max="maxUnits(addOn, items, held)"
          error=""
          :model-value="unitsOf(items, addOn.id)"
          @update:model-value="items = withUnits(items, addOn.id, $event)"
        />
      </li>
    </ul>
  </section>
</template>

<style scoped>
h3 {
  font-size: var(--step-1);
}

li {
  padding-block: 0.75rem;
  border-block-end: 1px solid var(--line);
}

.text {
  flex: 1 1 8rem;
  overflow-wrap: anywhere;
}
</style>
