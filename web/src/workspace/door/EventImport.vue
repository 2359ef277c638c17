<script setup lang="ts">
/** Imports an event's guests, or the tickets that another platform sold. */
import { ref, useId, watchEffect } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import { useTicketTypes } from "@/ticketing/queries";
import HostSelect from "@/workspace/door/HostSelect.vue";
import { eventParams, useRefresh } from "@/workspace/door/queries";
import { fromInput } from "@/workspace/door/times";
import ImportFlow from "@/workspace/imports/ImportFlow.vue";
import type { Upload } from "@/workspace/imports/imports";

const {
  eventId,
  timeZone,
  kind,
  sources = [],
} = defineProps<{
  eventId: string;
  timeZone: string;
  kind: "guests" | "tickets";
  /** The platforms of earlier imports. */
  sources?: string[];
}>();

const types = useTicketTypes(() => eventId);
const ticketTypeId = ref("");
watchEffect(() => (ticketTypeId.value ||= types.data.value?.[0]?.id ?? ""));
const source = ref(sources.length === 1 ? (sources[0] ?? "") : "");
const host = ref("");
const validUntil = ref("");
const sourcesId = useId();
const refresh = useRefresh();

function send(upload: Upload) {
  const params = eventParams(eventId);
  const common = { ...upload, ticketTypeId: ticketTypeId.value };
  if (kind === "tickets") {
    const tickets = { ...common, source: source.value };
    return body(
      ticketing.POST("/events/{event_id}/outside-tickets/imports", { params, body: tickets }),
    );
  }
  const guests = { ...common, host: host.value, validUntil: fromInput(validUntil.value, timeZone) };
  return body(ticketing.POST("/events/{event_id}/guests/imports", { params, body: guests }));
}
</script>

<template>
  <QueryResult v-slot="{ data }" :query="types">
    <p v-if="!data.length" class="notice">{{ t("guests.noTypes") }}</p>
    <ImportFlow v-else :kind :send :types="data" @imported="refresh">
      <FormField v-if="kind === 'tickets'" v-slot="{ bind }" :label="t('outside.source')">
        <input
          v-model.trim="source"
          v-bind="bind"
          :list="sourcesId"
          maxlength="60"
          required
          autocomplete="off"
        />
        <datalist :id="sourcesId">
          <option v-for="name in sources" :key="name" :value="name" />
        </datalist>
      </FormField>
      <FormField v-slot="{ bind }" :label="t('ticketing.type')" :hint="t('import.typeHint')">
        <select v-model="ticketTypeId" v-bind="bind">
          <option v-for="{ id, type } in data" :key="id" :value="id">{{ typeName(type) }}</option>
        </select>
      </FormField>
      <template v-if="kind === 'guests'">
        <HostSelect v-model="host" :event-id />
        <FormField v-slot="{ bind }" :label="t('guests.cutOff')" :hint="t('guests.cutOffHint')">
          <input v-model="validUntil" v-bind="bind" type="datetime-local" />
        </FormField>
      </template>
    </ImportFlow>
  </QueryResult>
</template>
