<script setup lang="ts">
/** Adds a date to a series, changes its rule, or ends it. */
import { computed, ref } from "vue";
import { body, events } from "@/api/client";
import ChangePreview from "@/events/series/ChangePreview.vue";
import {
  errorText,
  seriesParams,
  useSeriesMutation,
  type Night,
  type Series,
} from "@/events/series/queries";
import { patternOf, rulesFrom } from "@/events/series/rule";
import RuleFields from "@/events/series/RuleFields.vue";
import { serverNow } from "@/kit/clock";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

const { series, nights, laterDates } = defineProps<{
  series: Series;
  nights: Night[];
  laterDates: string[];
}>();

const isAdding = ref(false);
const isChanging = ref(false);
const isEnding = ref(false);
const date = ref("");
const lastDate = ref("");
const rule = ref(series.rule);
const weeksAhead = ref(series.weeksAhead);
const today = new Date(serverNow()).toISOString().slice(0, 10);

/** The next date of the current rule. Showing the rule from this date does not change it. */
const nextRegular = computed(() => {
  const regular = nights.find(
    ({ isExtra, edited, decision, event }) =>
      !isExtra && !decision && !edited.includes("time") && (event.nightOf ?? "") >= today,
  );
  const candidates = [regular?.event.nightOf, laterDates[0]];
  return candidates.find((day) => day && day >= series.rule.startsOn) ?? series.rule.startsOn;
});
const startsOn = computed({
  get: () => rule.value.startsOn,
  set(day) {
    const rules = rulesFrom(day);
    const similar =
      rules.find((option) => patternOf(option) === patternOf(rule.value)) ??
      rules.find(({ frequency }) => frequency === rule.value.frequency);
    if (similar) rule.value = { ...similar, until: rule.value.until };
  },
});
const change = computed(() => {
  const isSame =
    startsOn.value === nextRegular.value && patternOf(rule.value) === patternOf(series.rule);
  return {
    rule: isSame ? { ...series.rule, until: rule.value.until } : rule.value,
    weeksAhead: weeksAhead.value === series.weeksAhead ? undefined : weeksAhead.value,
  };
});
const { mutateAsync, isLoading, error } = useSeriesMutation(() =>
  body(
    events.POST("/series/{series_id}/nights", {
      params: seriesParams(series.seriesId),
      body: { date: date.value },
    }),
  ),
);

async function add(): Promise<void> {
  if (isLoading.value || !(await mutateAsync().catch(() => null))) return;
  isAdding.value = false;
  date.value = "";
  showToast(t("series.added"));
}

function openRule(): void {
  rule.value = { ...series.rule, startsOn: nextRegular.value };
  weeksAhead.value = series.weeksAhead;
  isChanging.value = true;
}

function openEnd(): void {
  const published = nights.filter(({ event }) => event.status === "PUBLISHED");
  lastDate.value = published.at(-1)?.event.nightOf ?? today;
  isEnding.value = true;
}
</script>

<template>
  <div class="row small">
    <button type="button" class="button" @click="isAdding = true">{{ t("series.addDate") }}</button>
    <button type="button" class="button" @click="openRule">{{ t("series.changeRule") }}</button>
    <button type="button" class="button danger" @click="openEnd">{{ t("series.end") }}</button>
    <ModalDialog v-model="isAdding" :title="t('series.addDate')">
      <form class="stack" @submit.prevent="add">
        <FormField
          v-slot="{ bind }"
          :label="t('series.date')"
          :hint="t('series.dateHint')"
          :error="errorText(error)"
        >
          <input v-model="date" v-bind="bind" type="date" max="2999-12-31" required />
        </FormField>
        <p>
          <button class="button main" :aria-disabled="isLoading">{{ t("series.addDate") }}</button>
        </p>
      </form>
    </ModalDialog>
    <ModalDialog v-model="isChanging" :title="t('series.changeRule')">
      <FormField v-slot="{ bind }" :label="t('series.startsOn')" :hint="t('series.startsOnHint')">
        <input v-model="startsOn" v-bind="bind" type="date" max="2999-12-31" required />
      </FormField>
      <RuleFields v-model:rule="rule" v-model:weeks-ahead="weeksAhead" />
      <ChangePreview
        :id="series.seriesId"
        :change="change"
        :label="t('editor.saveChanges')"
        @applied="isChanging = false"
      />
    </ModalDialog>
    <ModalDialog v-model="isEnding" :title="t('series.end')">
      <FormField v-slot="{ bind }" :label="t('series.lastDate')" :hint="t('series.endHint')">
        <input v-model="lastDate" v-bind="bind" type="date" max="2999-12-31" required />
      </FormField>
      <ChangePreview
        v-if="lastDate"
        :id="series.seriesId"
        :change="{ rule: { ...series.rule, until: lastDate } }"
        :label="t('series.end')"
        @applied="isEnding = false"
      />
    </ModalDialog>
  </div>
</template>
