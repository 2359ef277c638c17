<script setup lang="ts">
/** The tables whose balance is due or to be paid back. */
import { onMounted, shallowRef } from "vue";
import { t } from "@/kit/language";
import { formatMinor } from "@/ticketing/box-office/amounts";
import type { BoxOfficeState } from "@/ticketing/box-office/api";
import { listBalances, type Balance } from "@/ticketing/box-office/tables";
import type { Device } from "@/ticketing/scanner/store";

const { device, state } = defineProps<{ device: Device; state: BoxOfficeState }>();
const emit = defineEmits<{ select: [balance: Balance] }>();

const balances = shallowRef<Balance[]>();

onMounted(async () => (balances.value = await listBalances(device, state)));
</script>

<template>
  <p v-if="balances?.length === 0">{{ t("till.noBalances") }}</p>
  <button
    v-for="balance in balances"
    :key="balance.orderId"
    type="button"
    class="button"
    @click="emit('select', balance)"
  >
    {{
      [
        balance.tableLabel,
        balance.name,
        balance.amount < 0 && t("tables.balanceToReturn"),
        formatMinor(balance.amount, state),
      ]
        .filter(Boolean)
        .join(" · ")
    }}
  </button>
</template>
