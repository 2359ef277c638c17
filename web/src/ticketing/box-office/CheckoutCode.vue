<script setup lang="ts">
/** A QR code that opens the event's checkout on the guest's phone, with the prices there. */
import { computed } from "vue";
import { t } from "@/kit/language";
import { formatMinor } from "@/ticketing/box-office/amounts";
import type { BoxOfficeState } from "@/ticketing/box-office/api";
import { typeName } from "@/ticketing/offers";
import TicketCode from "@/ticketing/tickets/TicketCode.vue";

const { eventId, state } = defineProps<{ eventId: string; state: BoxOfficeState }>();

// Without a language in the URL, the checkout opens in the guest's own.
const url = new URL(`/events/${eventId}/tickets`, location.origin).href;
const offers = computed(() => state.offers.filter(({ onlinePrice }) => onlinePrice != null));
</script>

<template>
  <TicketCode :content="url" :label="t('till.checkoutCode')" />
  <p v-for="offer in offers" :key="offer.typeId" class="strong">
    {{
      t("till.onlinePrice", {
        name: typeName(offer.name),
        price: formatMinor(offer.onlinePrice ?? 0, state),
      })
    }}
  </p>
  <p v-if="state.offers.length && !offers.length" class="notice bad">{{ t("till.notOnline") }}</p>
  <p>{{ t("till.checkoutHint") }}</p>
</template>
