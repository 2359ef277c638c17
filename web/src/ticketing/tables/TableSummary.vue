<script setup lang="ts">
/** The table of an order, with its price and what is left to pay. */
import { computed } from "vue";
import { useEvent } from "@/events/queries";
import { t } from "@/kit/language";
import { formatMoney, formatPrice } from "@/kit/money";
import TableSeat from "@/ticketing/tables/TableSeat.vue";
import type { Booking } from "@/ticketing/tables/zones";

const { booking, eventId } = defineProps<{ booking: Booking; eventId: string }>();

const { data: event } = useEvent(() => eventId);
const rows = computed(() =>
  (["price", "deposit", "balancePaid", "balanceDue", "minimumSpend"] as const).filter(
    (name) => booking[name].amount,
  ),
);
</script>

<template>
  <div class="stack small booking">
    <p class="strong">{{ booking.zoneName }} · {{ booking.rateName }}</p>
    <TableSeat :seat="booking" :event="event" />
    <dl>
      <div
        v-for="name in rows"
        :key="name"
        class="row apart"
        :class="{ strong: name === 'balanceDue' }"
      >
        <dt>{{ t(`tables.${name}`) }}</dt>
        <dd class="number">{{ formatMoney(booking[name].amount, booking[name].currency) }}</dd>
      </div>
    </dl>
    <p v-if="booking.balanceToReturn.amount" class="notice small">
      {{ t("tables.venueReturns", { money: formatPrice(booking.balanceToReturn) }) }}
    </p>
  </div>
</template>

<style scoped>
.booking {
  padding-block-end: var(--gap);
  border-block-end: 1px solid var(--line);
}
</style>
