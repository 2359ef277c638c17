<script setup lang="ts">
/** Chooses between all events (`null`) and a list of events. */
import { computed, ref } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";
import { useOrganizedEvents } from "@/workspace/eventFilter";
import ChoiceLabel from "@/workspace/team/ChoiceLabel.vue";

const { hint } = defineProps<{ hint: string }>();
const limit = defineModel<string[] | null>({ required: true });

const { query, events } = useOrganizedEvents({ withCoHosted: true });
// The selection is restored if the user switches to all events and back.
const earlier = ref<string[]>([]);
const isLimited = computed({
  get: () => limit.value !== null,
  set: (value) => {
    earlier.value = limit.value ?? earlier.value;
    limit.value = value ? earlier.value : null;
  },
});
</script>

<template>
  <fieldset class="stack small">
    <legend>{{ t("workspace.events") }}</legend>
    <ChoiceLabel>
      <input v-model="isLimited" type="radio" name="scope" :value="false" />
      {{ t("teams.allEvents") }}
    </ChoiceLabel>
    <ChoiceLabel>
      <input v-model="isLimited" type="radio" name="scope" :value="true" />
      {{ t("teams.someEvents") }}
    </ChoiceLabel>
    <QueryResult v-if="isLimited" :query="query">
      <p class="quiet small">{{ events.length ? hint : t("eventFilter.empty") }}</p>
      <div class="events stack small">
        <ChoiceLabel v-for="event in events" :key="event.eventId">
          <input v-model="limit" type="checkbox" :value="event.eventId" />
          {{ formatDay(event) }} · {{ event.title ?? t("event.untitled") }}
        </ChoiceLabel>
      </div>
    </QueryResult>
  </fieldset>
</template>

<style scoped>
.events {
  max-block-size: 14rem;
  overflow-y: auto;
  padding-inline: 0.25rem;
}
</style>
