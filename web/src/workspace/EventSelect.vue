<script setup lang="ts">
/** Selects one of the organizer's events. The slot holds additional first options. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import type { OrganizedEvent } from "@/workspace/eventFilter";

const { events } = defineProps<{ events: OrganizedEvent[] }>();
const eventId = defineModel<string>({ required: true });
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('eventFilter.label')">
    <select v-model="eventId" v-bind="bind">
      <slot />
      <option v-for="event in events" :key="event.eventId" :value="event.eventId">
        {{ formatDay(event) }} · {{ event.title ?? t("event.untitled") }}
      </option>
    </select>
  </FormField>
</template>

<style scoped>
select {
  text-overflow: ellipsis;
}
</style>
