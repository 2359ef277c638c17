<script setup lang="ts">
/** Chooses a segment of the organizer's subscribers, and shows how many it has. */
import { computed } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useAudience, useSegmentSize, type Segment } from "@/workspace/audience/segments";
import { useOrganizedEvents } from "@/workspace/eventFilter";
import EventSelect from "@/workspace/EventSelect.vue";

const ACTIVITIES = ["any", "bought", "attended"] as const;
const DAYS = [7, 30, 90, 180, 365];

const segment = defineModel<Segment>({ required: true });
const { events } = useOrganizedEvents();
const { data: audience } = useAudience();
const { data: size, error } = useSegmentSize(() => segment.value);

function change(fields: Segment): void {
  segment.value = { ...segment.value, ...fields };
}

const activity = computed({
  get: () => segment.value.activity ?? "any",
  set: (value) =>
    change(value === "any" ? { activity: value, eventIds: [], city: "" } : { activity: value }),
});
const eventId = computed({
  get: () => segment.value.eventIds?.[0] ?? "",
  set: (id) => change({ eventIds: id ? [id] : [], city: "" }),
});
const city = computed({
  get: () => segment.value.city ?? "",
  set: (value) => change({ city: value }),
});
/** Positive days mean "at most this long ago", and negative days "more than this long ago". */
const lastVisit = computed({
  get: () => segment.value.visitedWithinDays ?? -(segment.value.notVisitedForDays ?? 0),
  set: (days) =>
    change({
      visitedWithinDays: days > 0 ? days : null,
      notVisitedForDays: days < 0 ? -days : null,
    }),
});
</script>

<template>
  <div class="stack small">
    <div class="fields">
      <FormField v-slot="{ bind }" :label="t('audience.activity')">
        <select v-model="activity" v-bind="bind">
          <option v-for="name in ACTIVITIES" :key="name" :value="name">
            {{ t(`audience.activity.${name}`) }}
          </option>
        </select>
      </FormField>
      <template v-if="activity !== 'any'">
        <EventSelect v-model="eventId" :events="events">
          <option value="">{{ t("eventFilter.all") }}</option>
        </EventSelect>
        <FormField v-if="!eventId" v-slot="{ bind }" :label="t('audience.city')">
          <select v-model="city" v-bind="bind">
            <option value="">{{ t("audience.allCities") }}</option>
            <option v-for="name in audience?.cities" :key="name" :value="name">{{ name }}</option>
          </select>
        </FormField>
      </template>
      <FormField v-slot="{ bind }" :label="t('audience.lastVisit')">
        <select v-model="lastVisit" v-bind="bind">
          <option :value="0">{{ t("audience.anyVisit") }}</option>
          <option v-for="days in DAYS" :key="days" :value="days">
            {{ t("audience.visitedWithin", { days }) }}
          </option>
          <option v-for="days in DAYS" :key="-days" :value="-days">
            {{ t("audience.notVisitedFor", { days }) }}
          </option>
        </select>
      </FormField>
    </div>
    <p class="size strong number" role="status">
      <template v-if="size">{{ t("audience.size", { count: size.count }) }}</template>
      <template v-else-if="error">{{ t("problem.generic") }}</template>
    </p>
  </div>
</template>

<style scoped>
.fields {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(13rem, 100%), 1fr));
  gap: 1rem;
}

.size {
  min-block-size: 1.5em;
}
</style>
