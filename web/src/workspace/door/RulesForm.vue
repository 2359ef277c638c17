<script setup lang="ts">
/** Edits an event's gates, admission period, re-entry rule, capacity and strict mode. */
import { useMutation } from "@pinia/colada";
import { computed, reactive } from "vue";
import { body, ticketing } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { typeName } from "@/ticketing/offers";
import { useTicketTypes } from "@/ticketing/queries";
import { useZones } from "@/ticketing/tables/zones";
import { errorText } from "@/workspace/door/errors";
import { eventParams, useRefresh, type DoorRules } from "@/workspace/door/queries";
import { MAX_GATES, toDraft, toRules, typesWithoutGate } from "@/workspace/door/rules";
import { formatVenueTime } from "@/workspace/door/times";

const { eventId, timeZone, rules } = defineProps<{
  eventId: string;
  timeZone: string;
  rules: DoorRules;
}>();

const REENTRY = ["never", "after-check-out", "free"] as const;

const draft = reactive(toDraft(rules, timeZone));
const { data: ticketTypes } = useTicketTypes(() => eventId);
const { data: zones } = useZones(() => eventId);
const types = computed(() => [
  ...(ticketTypes.value ?? []),
  ...(zones.value ?? []).map(({ id, name }) => ({ id, type: name })),
]);
const unassignedTypes = computed(() =>
  typesWithoutGate(types.value, draft.gates)
    .map(({ type }) => typeName(type))
    .join(", "),
);
const { mutate, error, isLoading } = useMutation({
  mutation: () =>
    body(
      ticketing.PUT("/events/{event_id}/door/rules", {
        params: eventParams(eventId),
        body: toRules(draft, rules, timeZone),
      }),
    ),
  onSuccess: () => showToast(t("door.rulesSaved")),
  onSettled: useRefresh(),
});

function addGate(): void {
  draft.gates.push({ id: crypto.randomUUID(), name: "", typeIds: [] });
}
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <h2>{{ t("door.gates") }}</h2>
    <div v-for="(gate, index) in draft.gates" :key="gate.id" class="panel stack">
      <FormField v-slot="{ bind }" :label="t('door.gateName')">
        <input v-model.trim="gate.name" v-bind="bind" maxlength="60" required autocomplete="off" />
      </FormField>
      <fieldset v-if="types.length" class="stack small">
        <legend>{{ t("door.gateTypes") }}</legend>
        <label v-for="type in types" :key="type.id" class="row small">
          <input v-model="gate.typeIds" type="checkbox" :value="type.id" />
          {{ typeName(type.type) }}
        </label>
        <p class="quiet small">{{ t("door.gateTypesHint") }}</p>
      </fieldset>
      <p v-if="draft.gates.length > 1">
        <button type="button" class="button plain" @click="draft.gates.splice(index, 1)">
          {{ t("door.remove") }} <span class="unseen">{{ gate.name }}</span>
        </button>
      </p>
    </div>
    <p v-if="unassignedTypes" class="notice" role="status">
      {{ t("door.typesWithoutGate", { types: unassignedTypes }) }}
    </p>
    <p v-if="draft.gates.length < MAX_GATES">
      <button type="button" class="button" @click="addGate">{{ t("door.addGate") }}</button>
    </p>
    <h2>{{ t("door.admission") }}</h2>
    <div class="panel stack">
      <FormField v-slot="{ bind }" :label="t('door.validFrom')" :hint="t('door.validFromHint')">
        <input v-model="draft.validFrom" v-bind="bind" type="datetime-local" />
      </FormField>
      <div v-if="rules.lastEntry || rules.minimumAge" class="stack small">
        <p v-if="rules.lastEntry" class="strong">
          {{ t("door.lastEntry", { time: formatVenueTime(rules.lastEntry, timeZone) }) }}
        </p>
        <p v-if="rules.minimumAge" class="strong">
          {{ t("door.minimumAge", { age: rules.minimumAge }) }}
        </p>
        <p class="quiet small">{{ t("door.fromEvent") }}</p>
      </div>
      <FormField
        v-if="!rules.lastEntry"
        v-slot="{ bind }"
        :label="t('door.validUntil')"
        :hint="t('door.validUntilHint')"
      >
        <input
          v-model="draft.validUntil"
          v-bind="bind"
          type="datetime-local"
          :min="draft.validFrom"
        />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('door.reentry')" :hint="t('door.reentryHint')">
        <select v-model="draft.reentry" v-bind="bind">
          <option v-for="rule in REENTRY" :key="rule" :value="rule">
            {{ t(`door.reentry.${rule}`) }}
          </option>
        </select>
      </FormField>
      <FormField v-slot="{ bind }" :label="t('door.capacity')" :hint="t('door.capacityHint')">
        <input v-model.number="draft.capacity" v-bind="bind" type="number" min="1" max="1000000" />
      </FormField>
      <div class="stack small">
        <label class="row small strong">
          <input v-model="draft.isStrict" type="checkbox" aria-describedby="strict-hint" />
          {{ t("door.strict") }}
        </label>
        <p id="strict-hint" class="quiet small">{{ t("door.strictHint") }}</p>
      </div>
    </div>
    <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("door.save") }}</button>
    </p>
  </form>
</template>

<style scoped>
form {
  max-inline-size: 40rem;
}

h2 {
  font-size: var(--step-1);
}

legend {
  margin-block-end: 0.5rem;
  font: inherit;
  font-weight: 650;
}
</style>
