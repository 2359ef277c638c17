<script setup lang="ts">
/** Schedules the publication of a draft, and shows its state. */
import { computed, ref } from "vue";
import { body, events } from "@/api/client";
import { zoneLabel } from "@/events/editor/schedule/schedule";
import { addDays, toUtc, toWallTime } from "@/events/editor/schedule/wallClock";
import { publicationText, type Publication } from "@/events/series/publication";
import { errorText, useSeriesMutation } from "@/events/series/queries";
import { serverNow } from "@/kit/clock";
import FormField from "@/kit/components/FormField.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

const { id, stored, timeZone, prepare } = defineProps<{
  id: string;
  stored: Publication;
  timeZone: string;
  /** Saves the event, and returns whether it is complete. */
  prepare: () => Promise<boolean>;
}>();

const publication = ref<Publication>(stored);
const isOpen = ref(false);
const day = ref("");
const time = ref("");
const text = computed(() => publicationText({ ...publication.value, timeZone }));
const { mutateAsync, isLoading, error, reset } = useSeriesMutation(async (publishAt: string) => {
  const path = "/{event_id}/publication";
  const params = { path: { event_id: id } };
  await (publishAt
    ? body(events.PUT(path, { params, body: { publishAt } }))
    : body(events.DELETE(path, { params })));
  return true;
});

async function open(): Promise<void> {
  // An incomplete draft must still be able to cancel its publication.
  if (!(await prepare()) && !publication.value.publishAt) return;
  reset();
  const { publishAt, publicationFailure } = publication.value;
  const today = toWallTime(new Date(serverNow()).toISOString(), timeZone).day;
  const wall = publishAt && !publicationFailure ? toWallTime(publishAt, timeZone) : null;
  day.value = wall?.day ?? addDays(today, 1);
  time.value = wall?.time ?? "12:00";
  isOpen.value = true;
}

async function save(publishAt: string): Promise<void> {
  if (isLoading.value || !(await mutateAsync(publishAt).catch(() => false))) return;
  publication.value = { publishAt };
  isOpen.value = false;
  showToast(text.value || t("publication.cancelled"));
}

function schedule(): Promise<void> {
  return save(
    `${toUtc({ day: day.value, time: time.value, isSecondOccurrence: false }, timeZone)}Z`,
  );
}
</script>

<template>
  <p v-if="text" class="notice small" :class="{ bad: publication.publicationFailure }">
    {{ text }}
  </p>
  <button type="button" class="button" @click="open">
    {{ t(publication.publishAt ? "publication.change" : "publication.schedule") }}
  </button>
  <ModalDialog v-model="isOpen" :title="t('publication.schedule')">
    <form class="stack" @submit.prevent="schedule">
      <p>{{ t("publication.hint", { zone: zoneLabel(timeZone) }) }}</p>
      <div class="row">
        <FormField v-slot="{ bind }" :label="t('series.date')">
          <input v-model="day" v-bind="bind" type="date" max="2999-12-31" required />
        </FormField>
        <FormField v-slot="{ bind }" :label="t('publication.time')">
          <input v-model="time" v-bind="bind" type="time" required />
        </FormField>
      </div>
      <p v-if="error" class="notice bad" role="alert">{{ errorText(error) }}</p>
      <p class="row small">
        <button class="button main" :aria-disabled="isLoading">{{ t("publication.save") }}</button>
        <button v-if="publication.publishAt" type="button" class="button" @click="save('')">
          {{ t("publication.cancel") }}
        </button>
      </p>
    </form>
  </ModalDialog>
</template>
