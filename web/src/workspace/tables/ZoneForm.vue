<script setup lang="ts">
/** Adds or edits a zone with its tables and rates. A new zone can start as a copy of `template`. */
import { useMutation } from "@pinia/colada";
import { computed, reactive, ref } from "vue";
import { body, ticketing } from "@/api/client";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { currencyDigits } from "@/kit/money";
import type { EventTimes } from "@/kit/time";
import { formatCutOff, type Zone } from "@/ticketing/tables/zones";
import { eventParams, useRefresh } from "@/workspace/door/queries";
import CurrencySelect from "@/workspace/selling/CurrencySelect.vue";
import { newRate, nextTable, RATE_AMOUNTS, toChange, toDraft } from "@/workspace/tables/draft";
import { errorText } from "@/workspace/tables/errors";

const { event, zone, template, eventCurrency } = defineProps<{
  event: EventTimes & { eventId: string };
  zone: Zone | undefined;
  template: Zone | undefined;
  eventCurrency: string | undefined;
}>();
const emit = defineEmits<{ saved: [] }>();

const GUESTS = { type: "number", min: 1, max: 40, required: true };
const NAME = { maxlength: 60, required: true, autocomplete: "off" };
const timeZone = event.timeZone ?? "UTC";
const draft = reactive(toDraft(zone ?? (template && { ...template, saleEnd: null }), timeZone));
const currency = ref(eventCurrency ?? template?.currency ?? "");
const step = computed(() => (currencyDigits(currency.value) ? 0.01 : 1));
const halfHours = Array.from({ length: 16 }, (_, index) => 30 * (index + 1));
const cutOffs = [...new Set([...halfHours, draft.holdMinutes ?? 30])].sort((a, b) => a - b);

const { mutate, error, isLoading } = useMutation({
  mutation: () => {
    const change = toChange(draft, timeZone, zone);
    if (zone) {
      const params = { path: { type_id: zone.id } };
      return body(ticketing.PUT("/table-zones/{type_id}", { params, body: change }));
    }
    const input = { ...change, name: draft.name, currency: currency.value };
    const params = eventParams(event.eventId);
    return body(ticketing.POST("/events/{event_id}/table-zones", { params, body: input }));
  },
  onSuccess: () => emit("saved"),
  onSettled: useRefresh(),
});

function cutOffLabel(minutes: number): string {
  const distance = t("tables.hoursAfterStart", { hours: minutes / 60 });
  return [formatCutOff(event, minutes), distance].filter(Boolean).join(" · ");
}
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <FormField v-if="!zone" v-slot="{ bind }" :label="t('tables.zoneName')">
      <input v-model.trim="draft.name" v-bind="{ ...bind, ...NAME }" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('tables.description')">
      <textarea v-model.trim="draft.description" v-bind="bind" rows="2" maxlength="1000" />
    </FormField>
    <fieldset class="stack small">
      <legend>{{ t("tables.title") }}</legend>
      <div v-for="(table, index) in draft.tables" :key="index" class="table">
        <FormField v-slot="{ bind }" :label="t('tables.tableName')">
          <input v-model.trim="table.name" v-bind="{ ...bind, ...NAME }" />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('tables.minParty')">
          <input v-model.number="table.minParty" v-bind="{ ...bind, ...GUESTS }" />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('tables.maxParty')">
          <input
            v-model.number="table.maxParty"
            v-bind="{ ...bind, ...GUESTS, min: table.minParty }"
          />
        </FormField>
        <button
          type="button"
          class="button plain"
          :disabled="draft.tables.length === 1"
          :aria-label="`${t('door.remove')} ${table.name}`"
          @click="draft.tables.splice(index, 1)"
        >
          <AppIcon name="cross" />
        </button>
      </div>
      <p v-if="draft.tables.length < 100">
        <button type="button" class="button" @click="draft.tables.push(nextTable(draft.tables))">
          {{ t("tables.addTable") }}
        </button>
      </p>
    </fieldset>
    <CurrencySelect v-if="!eventCurrency" v-model="currency" hint="" />
    <fieldset class="stack small">
      <legend>{{ t("tables.rates", { currency }) }}</legend>
      <p class="quiet small">{{ t("tables.ratesHint") }}</p>
      <div v-for="(rate, index) in draft.rates" :key="index" class="rate">
        <FormField v-slot="{ bind }" :label="t('tables.rateName')">
          <input v-model.trim="rate.name" v-bind="{ ...bind, ...NAME }" />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('tables.includedGuests')">
          <input v-model.number="rate.includedGuests" v-bind="{ ...bind, ...GUESTS }" />
        </FormField>
        <FormField
          v-for="name in RATE_AMOUNTS"
          v-slot="{ bind }"
          :key="name"
          :label="t(`tables.${name}`)"
        >
          <input
            v-model.number="rate[name]"
            v-bind="bind"
            type="number"
            min="0"
            :max="name === 'deposit' ? rate.price : undefined"
            :step="step"
            required
          />
        </FormField>
        <p v-if="draft.rates.length > 1">
          <button type="button" class="button plain" @click="draft.rates.splice(index, 1)">
            {{ t("door.remove") }} <span class="unseen">{{ rate.name }}</span>
          </button>
        </p>
      </div>
      <p v-if="draft.rates.length < 10">
        <button type="button" class="button" @click="draft.rates.push(newRate())">
          {{ t("tables.addRate") }}
        </button>
      </p>
    </fieldset>
    <FormField v-slot="{ bind }" :label="t('tables.cutOff')" :hint="t('tables.cutOffHint')">
      <select v-model="draft.holdMinutes" v-bind="bind">
        <option :value="null">{{ t("tables.noCutOff") }}</option>
        <option v-for="minutes in cutOffs" :key="minutes" :value="minutes">
          {{ cutOffLabel(minutes) }}
        </option>
      </select>
    </FormField>
    <FormField v-slot="{ bind }" :label="t('tables.saleEnd')">
      <input v-model="draft.saleEnd" v-bind="bind" type="datetime-local" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('editor.vatRate')" :hint="t('editor.vatRateHint')">
      <input
        v-model.number="draft.vatRate"
        v-bind="bind"
        type="number"
        min="0"
        max="50"
        step="0.01"
        required
      />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('editor.fee')" :hint="t('tables.feeHint')">
      <select v-model="draft.passesFee" v-bind="bind">
        <option :value="false">{{ t("editor.feeAbsorb") }}</option>
        <option :value="true">{{ t("editor.feePassOn") }}</option>
      </select>
    </FormField>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error, "name-taken") }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("door.save") }}</button>
    </p>
  </form>
</template>

<style scoped>
legend {
  font-size: var(--step-1);
}

.table,
.rate {
  display: grid;
  gap: var(--gap-small);
  align-items: end;
}

.table {
  grid-template-columns: repeat(3, minmax(0, 1fr)) auto;
}

.rate {
  grid-template-columns: repeat(2, minmax(0, 1fr));
  padding-block: var(--gap-small);
}

.rate + .rate {
  border-block-start: 1px solid var(--line);
}
</style>
