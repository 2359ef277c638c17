<script setup lang="ts">
/** The booking fee and the VAT that a total includes. Hidden if there is neither. */
import { computed } from "vue";
import { formatMoney } from "@/kit/money";
import { breakdownRows, type Breakdown } from "@/ticketing/prices/breakdown";

const { breakdown } = defineProps<{ breakdown: Breakdown }>();

const rows = computed(() => breakdownRows(breakdown));
</script>

<template>
  <dl v-if="rows.length" class="quiet small">
    <div v-for="{ label, money } in rows" :key="label" class="row apart">
      <dt>{{ label }}</dt>
      <dd class="number">{{ formatMoney(money.amount, money.currency) }}</dd>
    </div>
  </dl>
</template>
