<script setup lang="ts">
/** Passes the edits of one night on to all later nights of its series, after a preview. */
import { ref } from "vue";
import { useRouter } from "vue-router";
import ChangePreview from "@/events/series/ChangePreview.vue";
import { changeSeries, errorText, type Field } from "@/events/series/queries";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

const { id, seriesId, isSaved, prepare } = defineProps<{
  id: string;
  seriesId: string;
  isSaved: boolean;
  /** Saves the event, and returns whether it is complete. */
  prepare: () => Promise<boolean>;
}>();

const router = useRouter();
const isOpen = ref(false);
const offered = ref<Field[]>([]);
const fields = ref<Field[]>([]);

async function open(): Promise<void> {
  if (!(await prepare())) return;
  try {
    offered.value = (await changeSeries(seriesId, { fromEventId: id }, true)).fields;
    fields.value = offered.value;
    isOpen.value = true;
  } catch (error) {
    showToast(errorText(error), "bad");
  }
}

async function leave(): Promise<void> {
  isOpen.value = false;
  await router.push({ name: "organizerSeries", params: { id: seriesId } });
}
</script>

<template>
  <p class="quiet small">
    {{ t("series.nightHint") }}
    <RouterLink :to="{ name: 'organizerSeries', params: { id: seriesId } }">{{
      t("series.manage")
    }}</RouterLink>
  </p>
  <button type="button" class="button" @click="open">
    {{ t(isSaved ? "series.applyToLater" : "series.saveAndApply") }}
  </button>
  <ModalDialog v-model="isOpen" :title="t('series.applyToLater')">
    <fieldset class="stack small">
      <legend class="strong">{{ t("series.chooseFields") }}</legend>
      <label v-for="field in offered" :key="field" class="row small">
        <input v-model="fields" type="checkbox" :value="field" />
        {{ t(`series.field.${field}`) }}
      </label>
    </fieldset>
    <ChangePreview
      :id="seriesId"
      :change="{ fromEventId: id, fields }"
      :label="t('series.apply')"
      @applied="leave"
    />
  </ModalDialog>
</template>

<style scoped>
legend {
  margin-block-end: var(--gap-small);
}
</style>
