<script setup lang="ts">
/** The add-ons on a ticket, and how many of their units are redeemed. */
import { t } from "@/kit/language";
import type { Ticket } from "@/ticketing/types";

defineProps<{ ticket: Ticket }>();
</script>

<template>
  <span v-for="{ id, name, quantity, redeemed } in ticket.addOns" :key="id" class="small">
    + {{ quantity }} × <bdi>{{ name }}</bdi>
    <template v-if="redeemed">
      ·
      {{
        t(redeemed < quantity ? "addOns.partlyRedeemed" : "addOns.redeemed", { count: redeemed })
      }}
    </template>
  </span>
</template>

<style scoped>
span {
  display: block;
  overflow-wrap: anywhere;
}
</style>
