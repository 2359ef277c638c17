<script setup lang="ts">
/** Duplicates an event. It asks what to carry over only if the event has something to offer. */
import { useMutation } from "@pinia/colada";
import { computed, reactive, ref } from "vue";
import { fetchCopyOptions, NO_EXTRAS, useDuplicate } from "@/events/editor/actions/duplicate";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showSaveError } from "@/moderation/errors";

defineSlots<{ default(props: { start(eventId: string): void; isBusy: boolean }): unknown }>();

const isOpen = ref(false);
const extras = reactive({ ...NO_EXTRAS });
const duplicate = useDuplicate();
const {
  mutate: prepare,
  data: options,
  variables: eventId,
  isLoading,
} = useMutation({
  mutation: fetchCopyOptions,
  onSuccess: ({ promoCodes, promoters, hasDoorSettings, hasSeriesItems }) => {
    extras.includesPromoCodes = promoCodes > 0;
    extras.includesPromoters = promoters > 0;
    extras.includesDoorSettings = hasDoorSettings;
    if (hasSeriesItems || Object.values(extras).some(Boolean)) isOpen.value = true;
    else submit();
  },
  onError: (error) => showSaveError(error),
});
const isBusy = computed(() => isLoading.value || duplicate.isLoading.value);

function start(id: string): void {
  if (!isBusy.value) prepare(id);
}

function submit(): void {
  isOpen.value = false;
  if (eventId.value && !duplicate.isLoading.value)
    duplicate.mutate({ eventId: eventId.value, extras: { ...extras } });
}
</script>

<template>
  <slot :start="start" :is-busy="isBusy" />
  <!-- A list of events has many of these components. -->
  <ModalDialog v-if="options" v-model="isOpen" :title="t('editor.duplicate')">
    <p v-if="options.hasSeriesItems" class="notice">{{ t("duplicate.seriesItems") }}</p>
    <p v-if="options.promoCodes || options.promoters || options.hasDoorSettings" class="quiet">
      {{ t("duplicate.intro") }}
    </p>
    <label v-if="options.promoCodes" class="row">
      <input v-model="extras.includesPromoCodes" type="checkbox" />
      <span>
        {{ t("duplicate.codes", { count: options.promoCodes }) }}
        <span class="quiet small">{{ t("duplicate.codesHint") }}</span>
      </span>
    </label>
    <label v-if="options.promoters" class="row">
      <input v-model="extras.includesPromoters" type="checkbox" />
      <span>
        {{ t("duplicate.promoters", { count: options.promoters }) }}
        <span class="quiet small">{{ t("duplicate.promotersHint") }}</span>
      </span>
    </label>
    <label v-if="options.hasDoorSettings" class="row">
      <input v-model="extras.includesDoorSettings" type="checkbox" />
      <span>
        {{ t("door.tab.rules") }}
        <span class="quiet small">{{ t("duplicate.doorHint") }}</span>
      </span>
    </label>
    <p>
      <button type="button" class="button main" @click="submit">{{ t("duplicate.create") }}</button>
    </p>
  </ModalDialog>
</template>

<style scoped>
label.row {
  flex-wrap: nowrap;
}

label .quiet {
  display: block;
}
</style>
