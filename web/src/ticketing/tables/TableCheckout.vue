<script setup lang="ts">
/** The checkout of a table: the rate, the party size and the prices, and then the usual form. */
import { computed } from "vue";
import { useRoute, useRouter } from "vue-router";
import type { Event } from "@/events/queries";
import { eventRoute } from "@/events/routes";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import FormField from "@/kit/components/FormField.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import CheckoutForm from "@/ticketing/buying/CheckoutForm.vue";
import type { PromoCodeState } from "@/ticketing/buying/promoCode";
import { currentHold } from "@/ticketing/buying/purchase";
import { partyOf, partySizes, partyType } from "@/ticketing/tables/party";
import { extraGuests, tablePrice } from "@/ticketing/tables/prices";
import { formatCutOff, useZones, type Rate } from "@/ticketing/tables/zones";

const { event, promo } = defineProps<{ event: Event; promo: PromoCodeState }>();

const route = useRoute();
const router = useRouter();
const zones = useZones(() => event.eventId);
const held = computed(() => currentHold(event.eventId)?.items ?? []);
const party = computed(() => partyOf(zones.data.value ?? [], route.query, held.value));
const types = computed(() => (party.value ? [partyType(event.eventId, party.value)] : []));
const format = (amount: number) => formatMoney(amount, party.value?.zone.currency ?? "USD");

const rows = computed(() => {
  if (!party.value) return [];
  const { rate, size } = party.value;
  const price = tablePrice(rate, size);
  const extras = extraGuests(rate, size);
  const extrasLabel = t("tables.extraGuests", { count: extras });
  return [
    { label: rate.name, amount: rate.price, isShown: true },
    { label: extrasLabel, amount: extras * rate.extraGuestPrice },
    { label: t("tables.depositNow"), amount: rate.deposit },
    { label: t("tables.bookingFee"), amount: rate.bookingFee },
    { label: t("tables.balanceDue"), amount: price - rate.deposit, isShown: true },
    { label: t("tables.minimumSpend"), amount: rate.minimumSpend },
  ].filter(({ amount, isShown }) => amount || isShown);
});

function describe({ price, includedGuests, extraGuestPrice }: Rate): string {
  const included = t("tables.included", { price: format(price), count: includedGuests });
  const extra = extraGuestPrice && t("tables.perExtraGuest", { price: format(extraGuestPrice) });
  return [included, extra].filter(Boolean).join(" · ");
}

function choose(change: { rate?: string; guests?: string }): void {
  void router.replace({ query: { ...route.query, guests: party.value?.size, ...change } });
}
</script>

<template>
  <QueryResult :query="zones">
    <template v-if="party">
      <section class="panel stack" :aria-label="t('tables.title')">
        <h2>{{ party.zone.name }}</h2>
        <p v-if="party.zone.description" class="description">{{ party.zone.description }}</p>
        <fieldset class="stack small">
          <legend class="unseen">{{ t("tables.rate") }}</legend>
          <label v-for="rate in party.zone.rates" :key="rate.id">
            <input
              type="radio"
              name="rate"
              :checked="rate === party.rate"
              @change="choose({ rate: rate.id })"
            />
            <span>
              <strong>{{ rate.name }}</strong>
              <span class="quiet small line">{{ describe(rate) }}</span>
            </span>
          </label>
        </fieldset>
        <FormField v-slot="{ bind }" :label="t('tables.partySize')" :hint="t('tables.partyHint')">
          <select
            v-bind="bind"
            :value="party.size"
            @change="choose({ guests: ($event.target as HTMLSelectElement).value })"
          >
            <option v-for="size in partySizes(party.zone, held)" :key="size">{{ size }}</option>
          </select>
        </FormField>
        <dl aria-live="polite">
          <div v-for="{ label, amount } in rows" :key="label" class="row apart">
            <dt>{{ label }}</dt>
            <dd class="number">{{ format(amount) }}</dd>
          </div>
        </dl>
        <p v-if="party.zone.holdMinutes != null" class="notice small">
          {{ t("tables.cutOffTerms", { time: formatCutOff(event, party.zone.holdMinutes) }) }}
        </p>
      </section>
      <CheckoutForm
        :event-id="event.eventId"
        :types="types"
        :promo="promo"
        :party="party"
        @changed="zones.refetch()"
      />
    </template>
    <EmptyNotice v-else :text="t('tables.noneLeft')">
      <RouterLink :to="eventRoute(event)" class="button">{{
        t("ticketing.backToEvent")
      }}</RouterLink>
    </EmptyNotice>
  </QueryResult>
</template>

<style scoped>
section {
  overflow-wrap: anywhere;
}

h2 {
  font-size: var(--step-1);
}

label {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  gap: 0.75rem;
  align-items: center;
  min-block-size: 2.75rem;
}

.line {
  display: block;
}

.description {
  white-space: pre-line;
}
</style>
