<script setup lang="ts">
/** What is sold for an event, and the way to buy it. */
import { computed } from "vue";
import type { Event } from "@/events/queries";
import LoadedData from "@/kit/components/LoadedData.vue";
import { t } from "@/kit/language";
import BuyButton from "@/ticketing/buying/BuyButton.vue";
import { held } from "@/ticketing/buying/purchase";
import { useOffers, whyClosed } from "@/ticketing/offers";
import TicketOffer from "@/ticketing/buying/TicketOffer.vue";
import { userId } from "@/users/session";
import OtherHolds from "@/ticketing/buying/OtherHolds.vue";

const { event } = defineProps<{ event: Event }>();

const types = useOffers(() => event.eventId);
const isMine = computed(() => [event.creatorId, ...event.collaboratorIds].includes(userId.value));
const open = computed(() => types.data.value?.filter((type) => !whyClosed(type)) ?? []);
// The last tickets may be those that wait for this very reader's payment.
const hasHold = computed(() => held(event.eventId).length > 0);
</script>

<template>
  <section class="panel stack" :aria-label="t('ticketing.title')">
    <h2>{{ t("ticketing.title") }}</h2>
    <LoadedData v-slot="{ data }" :query="types">
      <p v-if="!data.length">
        {{ event.isFree ? t("ticketing.freeEntry") : t("ticketing.noneSold") }}
      </p>
      <ul v-else class="offers">
        <TicketOffer v-for="type in data" :key="type.id" :type="type" />
      </ul>
      <p v-if="isMine && data.length" class="quiet small">{{ t("ticketing.own") }}</p>
      <BuyButton v-else-if="open.length" :event-id="event.eventId" :types="open" />
      <p v-else-if="hasHold">
        <RouterLink :to="{ name: 'checkout', params: { id: event.eventId } }" class="button main">
          {{ t("ticketing.goOn") }}
        </RouterLink>
      </p>
      <OtherHolds v-if="!open.length" :event-id="event.eventId" :types="data" />
    </LoadedData>
  </section>
</template>
