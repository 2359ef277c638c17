<script setup lang="ts">
/** How often a series repeats, until when, and how early its nights are published. */
import { computed } from "vue";
import type { Rule } from "@/events/series/queries";
import { describeRule, MAX_WEEKS_AHEAD, patternOf, rulesFrom } from "@/events/series/rule";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const rule = defineModel<Rule>("rule", { required: true });
const weeksAhead = defineModel<number>("weeksAhead", { required: true });

const options = computed(() => rulesFrom(rule.value.startsOn));
const pattern = computed({
  get: () => patternOf(rule.value),
  set(value) {
    const chosen = options.value.find((option) => patternOf(option) === value);
    if (chosen) rule.value = { ...chosen, until: rule.value.until };
  },
});
const until = computed({
  get: () => rule.value.until ?? "",
  set: (value) => (rule.value = { ...rule.value, until: value || undefined }),
});
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('series.repeats')">
    <select v-model="pattern" v-bind="bind">
      <option v-for="option in options" :key="patternOf(option)" :value="patternOf(option)">
        {{ describeRule(option) }}
      </option>
    </select>
  </FormField>
  <FormField v-slot="{ bind }" :label="t('series.weeksAhead')" :hint="t('series.weeksAheadHint')">
    <select v-model="weeksAhead" v-bind="bind">
      <option v-for="weeks in MAX_WEEKS_AHEAD" :key="weeks" :value="weeks">
        {{ t("series.weeks", { weeks }) }}
      </option>
    </select>
  </FormField>
  <FormField v-slot="{ bind }" :label="t('series.until')" :hint="t('series.untilHint')">
    <input v-model="until" v-bind="bind" type="date" max="2999-12-31" />
  </FormField>
</template>
