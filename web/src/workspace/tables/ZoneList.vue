<script setup lang="ts">
/** An event's table zones, and the zones of the venue's other events that it can copy. */
import { useMutation, useQuery } from "@pinia/colada";
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { useEvent } from "@/events/queries";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { partyRange } from "@/ticketing/tables/prices";
import { useZones, type Zone } from "@/ticketing/tables/zones";
import { eventParams, useRefresh } from "@/workspace/door/queries";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";
import { errorText } from "@/workspace/tables/errors";
import ZoneForm from "@/workspace/tables/ZoneForm.vue";

const { eventId, eventCurrency } = defineProps<{
  eventId: string;
  eventCurrency: string | undefined;
}>();

const { data: event } = useEvent(() => eventId);
const zones = useZones(() => eventId);
const { data: venueZones } = useQuery({
  key: ["ticketing", "venue zones", eventId],
  query: () =>
    body(ticketing.GET("/events/{event_id}/venue-table-zones", { params: eventParams(eventId) })),
});
const templates = computed(() =>
  (venueZones.value?.items ?? []).filter(
    ({ name }) => !zones.data.value?.some((zone) => zone.name === name),
  ),
);
const form = ref<{ zone?: Zone; template?: Zone }>();
const isSuspended = useIsOrganizerSuspended();
useFocusFallback(useTemplateRef("section"));

const { mutate: remove } = useMutation({
  mutation: ({ id }: Zone) => {
    // With `immediate`, a zone that has bookings prompts for the password instead of waiting.
    const params = { path: { type_id: id }, query: { immediate: true } };
    return body(ticketing.DELETE("/ticket-types/{type_id}", { params }));
  },
  onError: (error) => showToast(errorText(error, "in-use"), "bad"),
  onSettled: useRefresh(),
});

function describe(zone: Zone): string {
  const booked = t("tables.booked", { count: zone.bookedTables, total: zone.tables.length });
  return `${booked} · ${t("tables.partyRange", partyRange(zone))}`;
}

function describeRates({ rates, currency }: Zone): string {
  return rates.map(({ name, price }) => `${name} ${formatMoney(price, currency)}`).join(" · ");
}
</script>

<template>
  <section ref="section" class="stack" tabindex="-1" :aria-label="t('tables.title')">
    <QueryResult v-slot="{ data }" :query="zones">
      <fieldset class="stack" :disabled="isSuspended">
        <div class="row apart">
          <p class="quiet details">{{ t(data.length ? "tables.zonesHint" : "tables.noZones") }}</p>
          <button type="button" class="button main" @click="form = {}">
            {{ t("tables.addZone") }}
          </button>
        </div>
        <p v-if="templates.length" class="row small">
          <button
            v-for="template in templates"
            :key="template.id"
            type="button"
            class="chip"
            @click="form = { template }"
          >
            {{ t("tables.copyZone", { name: template.name }) }}
          </button>
        </p>
        <ul>
          <li v-for="zone in data" :key="zone.id" class="row apart">
            <div class="details">
              <p class="strong">{{ zone.name }}</p>
              <p class="small">{{ describe(zone) }}</p>
              <p class="quiet small">{{ describeRates(zone) }}</p>
            </div>
            <div class="row small">
              <ConfirmButton
                :label="t('door.remove')"
                :subject="zone.name"
                :warning="t('tables.removeHint', { count: zone.bookedTables })"
                @confirm="remove(zone)"
              />
              <button type="button" class="button" @click="form = { zone }">
                {{ t("edit") }} <span class="unseen">{{ zone.name }}</span>
              </button>
            </div>
          </li>
        </ul>
      </fieldset>
      <ModalDialog
        :model-value="Boolean(form)"
        :title="form?.zone?.name ?? t('tables.addZone')"
        @update:model-value="form = undefined"
      >
        <ZoneForm
          v-if="form && event"
          :event="event"
          :zone="form.zone"
          :template="form.template"
          :event-currency="eventCurrency ?? data[0]?.currency"
          @saved="form = undefined"
        />
      </ModalDialog>
    </QueryResult>
  </section>
</template>

<style scoped>
li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.details {
  flex: 1 1 14rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
