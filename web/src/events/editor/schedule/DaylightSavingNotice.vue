<script setup lang="ts">
/** Warns about a time skipped by daylight saving, or asks which of two repeated times is meant. */
import { computed } from "vue";
import { toUtc, occurrences, toWallTime, type WallTime } from "@/events/editor/schedule/wallClock";
import { t } from "@/kit/language";

const { wall, timeZone } = defineProps<{ wall: WallTime; timeZone: string }>();
const isSecondOccurrence = defineModel<boolean>({ required: true });

const occurrence = computed(() => occurrences(wall, timeZone));
const adjustedTime = computed(() => toWallTime(toUtc(wall, timeZone), timeZone).time);
</script>

<template>
  <p v-if="occurrence === 'never'" class="notice small">
    {{ t("editor.skippedTime", { typed: wall.time, shown: adjustedTime }) }}
  </p>
  <fieldset v-else-if="occurrence === 'twice'" class="notice stack small">
    <legend class="small">{{ t("editor.ambiguousTime", { typed: wall.time }) }}</legend>
    <label v-for="second in [false, true]" :key="String(second)" class="row small">
      <input v-model="isSecondOccurrence" type="radio" :value="second" />
      {{ t(second ? "editor.hourSecond" : "editor.hourFirst") }}
    </label>
  </fieldset>
</template>

<style scoped>
legend {
  float: inline-start;
  font: inherit;
}
</style>
