<script setup lang="ts">
/** Offers the unredeemed add-ons of a ticket at the entrance, such as its fast lane. */
import { shallowRef, watch } from "vue";
import { t } from "@/kit/language";
import type { Config, TicketAddOn } from "@/ticketing/scanner/protocol";
import { currentAddOns, unitsLeft } from "@/ticketing/scanner/redeeming";
import { addOnName } from "@/ticketing/scanner/redemptionResults";
import type { Outcome } from "@/ticketing/scanner/scanning";

const { config, outcome } = defineProps<{ config: Config; outcome: Outcome }>();
const emit = defineEmits<{ redeem: [addOnId: string] }>();

const addOns = shallowRef<TicketAddOn[]>([]);
watch(
  () => outcome,
  async (shown) => {
    addOns.value = [];
    const current = await currentAddOns(shown.ticket);
    const isValid = ["accepted", "used"].includes(shown.verdict) && shown.request.action === "in";
    if (isValid && shown === outcome) addOns.value = current.filter(unitsLeft);
  },
  { immediate: true },
);
</script>

<template>
  <button
    v-for="addOn in addOns"
    :key="addOn.id"
    type="button"
    class="button"
    @click="emit('redeem', addOn.id)"
  >
    {{ t("addOns.scanner.redeem", { name: addOnName(config, addOn.id) }) }}
    <template v-if="addOn.quantity > 1">({{ unitsLeft(addOn) }}/{{ addOn.quantity }})</template>
  </button>
</template>
