<script setup lang="ts">
/** The button that adds a ticket to the device's wallet, if the installation offers that wallet. */
import { useMutation, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { downloadTicket, saveToGoogleWallet } from "@/ticketing/tickets/downloads";
import type { Ticket } from "@/ticketing/types";

const { ticket } = defineProps<{ ticket: Ticket }>();

const wallet = /iPhone|iPad|Macintosh/.test(navigator.userAgent) ? "apple" : "google";
const { data: wallets } = useQuery({
  key: ["wallets"],
  query: () => body(ticketing.GET("/wallets")),
  staleTime: Infinity,
});
const { mutate: add, isLoading } = useMutation({
  mutation: () =>
    wallet === "apple" ? downloadTicket(ticket, "pkpass") : saveToGoogleWallet(ticket),
});
</script>

<template>
  <button
    v-if="wallets?.[wallet]"
    type="button"
    class="button"
    :aria-disabled="isLoading"
    @click="isLoading || add()"
  >
    {{ t(wallet === "apple" ? "ticketing.wallet" : "ticketing.googleWallet") }}
  </button>
</template>
