<script setup lang="ts">
/** The ticket types of an event with their door prices. */
import { shallowRef } from "vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatPrice } from "@/kit/money";
import { can } from "@/teams/acting";
import { typeName } from "@/ticketing/offers";
import DoorPriceForm from "@/workspace/box-office/DoorPriceForm.vue";
import { useDoorPrices, type DoorPrices } from "@/workspace/box-office/queries";
import { formatVenueTime, toInput } from "@/workspace/door/times";

const {
  eventId,
  timeZone,
  startsAt = undefined,
} = defineProps<{ eventId: string; timeZone: string; startsAt?: string | null }>();

const query = useDoorPrices(eventId);
const edited = shallowRef<DoorPrices>();

function describe({ prices }: DoorPrices): string {
  const steps = prices.map(({ price, until }) =>
    until
      ? t("boxOffice.priceUntil", {
          price: formatPrice(price),
          time: formatVenueTime(until, timeZone),
        })
      : formatPrice(price),
  );
  return steps.join(" · ") || t("boxOffice.notSold");
}
</script>

<template>
  <section class="stack">
    <h2>{{ t("boxOffice.prices") }}</h2>
    <p class="quiet prose">{{ t("boxOffice.pricesHint") }}</p>
    <QueryResult v-slot="{ data }" :query>
      <p v-if="!data.items.length">{{ t("boxOffice.noTypes") }}</p>
      <ul v-else class="types">
        <li v-for="item in data.items" :key="item.ticketTypeId" class="row apart">
          <div>
            <p class="strong">{{ typeName(item.name) }}</p>
            <p :class="{ quiet: !item.prices.length }">{{ describe(item) }}</p>
          </div>
          <button
            v-if="startsAt && can('edit-events')"
            type="button"
            class="button"
            @click="edited = item"
          >
            {{ t("boxOffice.editPrices") }} <span class="unseen">{{ typeName(item.name) }}</span>
          </button>
        </li>
      </ul>
    </QueryResult>
    <ModalDialog
      :model-value="edited !== undefined"
      :title="`${t('boxOffice.prices')} · ${typeName(edited?.name ?? '')}`"
      @update:model-value="edited = undefined"
    >
      <DoorPriceForm
        v-if="edited"
        :event-id
        :stored="edited"
        :start="toInput(startsAt, timeZone)"
        @saved="edited = undefined"
      />
    </ModalDialog>
  </section>
</template>

<style scoped>
.types > li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.types > li > div {
  flex: 1 1 10rem;
  overflow-wrap: anywhere;
}
</style>
