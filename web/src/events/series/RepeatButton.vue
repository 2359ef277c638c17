<script setup lang="ts">
/** Makes the edited event the first night of a series. */
import { ref } from "vue";
import { useRouter } from "vue-router";
import { body, events } from "@/api/client";
import OwnToolsNotice from "@/events/series/OwnToolsNotice.vue";
import { errorText, useSeriesMutation, type Rule } from "@/events/series/queries";
import { DEFAULT_WEEKS_AHEAD } from "@/events/series/rule";
import RuleFields from "@/events/series/RuleFields.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { canForAllEvents } from "@/teams/acting";

const { id, nightOf, prepare } = defineProps<{
  id: string;
  nightOf: string;
  /** Saves the event, and returns whether it is complete. */
  prepare: () => Promise<boolean>;
}>();

const router = useRouter();
const isOpen = ref(false);
const rule = ref<Rule>({ frequency: "weekly", startsOn: nightOf, interval: 1 });
const weeksAhead = ref(DEFAULT_WEEKS_AHEAD);
const { mutateAsync, isLoading, error, reset } = useSeriesMutation(() =>
  body(
    events.POST("/series", {
      body: { eventId: id, rule: rule.value, weeksAhead: weeksAhead.value },
    }),
  ),
);

async function open(): Promise<void> {
  if (!(await prepare())) return;
  reset();
  rule.value = { frequency: "weekly", startsOn: nightOf, interval: 1 };
  isOpen.value = true;
}

async function start(): Promise<void> {
  const series = isLoading.value ? null : await mutateAsync().catch(() => null);
  if (!series) return;
  isOpen.value = false;
  showToast(t("series.started"));
  await router.push({ name: "organizerSeries", params: { id: series.seriesId } });
}
</script>

<template>
  <button type="button" class="button" @click="open">{{ t("series.repeat") }}</button>
  <ModalDialog v-model="isOpen" :title="t('series.repeatTitle')">
    <form class="stack" @submit.prevent="start">
      <p>{{ t("series.repeatHint") }}</p>
      <OwnToolsNotice
        v-if="isOpen && canForAllEvents('read-sales')"
        :event-id="id"
        :text="t('series.ownTools.repeat')"
      />
      <RuleFields v-model:rule="rule" v-model:weeks-ahead="weeksAhead" />
      <p class="notice small">{{ t("series.publishesNow", { weeks: weeksAhead }) }}</p>
      <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
      <p>
        <button class="button main" :aria-disabled="isLoading">{{ t("series.start") }}</button>
      </p>
    </form>
  </ModalDialog>
</template>
