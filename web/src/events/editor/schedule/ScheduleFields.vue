<script setup lang="ts">
/** The start, end and time zone fields of an event, in the venue's local time. */
import { computed, watch } from "vue";
import DaylightSavingNotice from "@/events/editor/schedule/DaylightSavingNotice.vue";
import {
  startOf,
  endOf,
  validateSchedule,
  zoneLabel,
  type Schedule,
} from "@/events/editor/schedule/schedule";
import { addDays, daysBetween } from "@/events/editor/schedule/wallClock";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";

const when = defineModel<Schedule>({ required: true });
const { hasStarted } = defineProps<{ hasStarted?: boolean }>();
/** `move` reports that the user changed the start, with the old and new local times. */
const emit = defineEmits<{ move: [oldStart: string, newStart: string] }>();

const isExpanded = when.value.endDay !== "";
const zones = computed(() => [
  ...new Set([...Intl.supportedValuesOf("timeZone"), "UTC", when.value.timeZone]),
]);
const problem = computed(() => validateSchedule(when.value));
const start = computed(() => (problem.value ? null : startOf(when.value)));
const end = computed(() => (problem.value ? null : endOf(when.value)));
const endHint = computed(() => {
  if (end.value && !when.value.end) return t("editor.defaultEnd", { time: end.value.time });
  return end.value && end.value.day !== when.value.day
    ? t("editor.endsOn", { day: formatDay({ nightOf: end.value.day }, "long") })
    : t("editor.endHint");
});

const startText = computed(() =>
  startOf(when.value) && problem.value !== "year" ? `${when.value.day}T${when.value.start}` : "",
);
// The fields are incomplete while the user types, so remember the last complete start.
let lastStart = "";
watch(startText, (value) => (lastStart = value || lastStart), { immediate: true });

function setStart(field: "day" | "start", { target }: Event): void {
  const oldStart = lastStart;
  when.value[field] = (target as HTMLInputElement).value;
  lastStart = startText.value || lastStart;
  if (!oldStart || oldStart === lastStart) return;
  when.value.endDay &&= addDays(when.value.endDay, daysBetween(oldStart, lastStart));
  emit("move", oldStart, lastStart);
}
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("event.when") }}</legend>
    <div class="fields">
      <FormField
        v-slot="{ bind }"
        :label="t('editor.day')"
        :error="problem === 'year' ? t('editor.problem.year') : ''"
      >
        <input
          v-bind="bind"
          :value="when.day"
          type="date"
          max="2999-12-31"
          :disabled="hasStarted"
          @input="setStart('day', $event)"
        />
      </FormField>
      <FormField
        v-slot="{ bind }"
        :label="t('editor.startTime')"
        :hint="problem === 'half' && !when.start ? t('editor.problem.half') : ''"
      >
        <input
          v-bind="bind"
          :value="when.start"
          type="time"
          :disabled="hasStarted"
          @input="setStart('start', $event)"
        />
      </FormField>
      <FormField
        v-slot="{ bind }"
        :label="t('editor.endTime')"
        :hint="endHint"
        :error="problem === 'end' ? t('editor.problem.end') : ''"
      >
        <input v-bind="bind" v-model="when.end" type="time" />
      </FormField>
    </div>
    <DaylightSavingNotice
      v-if="start"
      v-model="when.isSecondStart"
      :wall="start"
      :time-zone="when.timeZone"
    />
    <DaylightSavingNotice
      v-if="end"
      v-model="when.isSecondEnd"
      :wall="end"
      :time-zone="when.timeZone"
    />
    <details :open="isExpanded">
      <summary>{{ t("editor.multiDay", { zone: zoneLabel(when.timeZone) }) }}</summary>
      <div class="fields">
        <FormField v-slot="{ bind }" :label="t('editor.timeZone')" :hint="t('editor.timeZoneHint')">
          <select v-bind="bind" v-model="when.timeZone" :disabled="hasStarted">
            <option v-for="zone in zones" :key="zone" :value="zone">
              {{ zoneLabel(zone) }}
            </option>
          </select>
        </FormField>
        <FormField v-slot="{ bind }" :label="t('editor.endDay')">
          <input v-bind="bind" v-model="when.endDay" type="date" :min="when.day" max="2999-12-31" />
        </FormField>
      </div>
    </details>
  </fieldset>
</template>

<style scoped>
.fields {
  display: grid;
  gap: var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 9rem), 1fr));
}

summary {
  padding-block: 0.5rem;
  cursor: pointer;
}
</style>
