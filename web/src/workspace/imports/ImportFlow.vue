<script setup lang="ts">
/** Imports a file or pasted rows after a dry run. The slot has the fields of one kind of import. */
import { computed, nextTick, useTemplateRef, watch } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import ImportColumns from "@/workspace/imports/ImportColumns.vue";
import ImportSummary from "@/workspace/imports/ImportSummary.vue";
import {
  failureText,
  MAX_ROWS,
  useImport,
  type ImportKind,
  type Report,
  type Upload,
} from "@/workspace/imports/imports";

const {
  kind,
  send,
  types = [],
} = defineProps<{
  kind: ImportKind;
  send: (upload: Upload) => Promise<Report>;
  types?: { id: string; type: string }[];
}>();
const emit = defineEmits<{ imported: [] }>();

const flow = useImport(
  (upload) => send(upload),
  () => emit("imported"),
);
const { text, file, isTooLarge, preview, result, typeIds, error, isLoading } = flow;
const fileInput = useTemplateRef("fileInput");
const step = useTemplateRef("step");
const changeCount = computed(() => {
  const { added = 0, updated = 0, cancelled = 0 } = preview.value ?? {};
  return added + updated + cancelled;
});
const failure = computed(() => {
  if (isTooLarge.value) return t("import.size", { count: MAX_ROWS[kind] });
  return error.value ? failureText(kind, error.value) : "";
});

async function chooseFile(): Promise<void> {
  const input = fileInput.value;
  if (!input?.files?.length) return;
  await flow.choose(input.files[0]);
  input.value = "";
}

function setType(name: string, typeId: string): void {
  typeIds.value.set(name, typeId);
  flow.check();
}

// Each step removes the button that had the focus.
watch([() => Boolean(preview.value), result], () => nextTick(() => step.value?.focus()));
</script>

<template>
  <div ref="step" class="stack step" tabindex="-1">
    <template v-if="result">
      <h3>{{ t("import.done") }}</h3>
      <ImportSummary :kind :report="result" />
    </template>
    <template v-else-if="preview">
      <p class="quiet">{{ t("import.previewHint") }}</p>
      <ImportColumns
        :report="preview"
        @field="flow.setField"
        @header="flow.check({ headerRow: $event, columns: undefined })"
      />
      <FormField
        v-for="[name, typeId] in typeIds"
        :key="name"
        v-slot="{ bind }"
        :label="t('import.typeFor', { name })"
      >
        <select
          v-bind="bind"
          :value="typeId"
          @change="setType(name, ($event.target as HTMLSelectElement).value)"
        >
          <option value="">{{ t("import.chooseType") }}</option>
          <option v-for="{ id, type } in types" :key="id" :value="id">{{ typeName(type) }}</option>
        </select>
      </FormField>
      <ImportSummary v-if="preview.isMapped" :kind :report="preview" />
      <p v-else class="notice" role="status">
        {{ t("import.chooseColumn", { field: t(`import.field.${preview.fields[0] ?? "name"}`) }) }}
      </p>
      <p v-if="failure" class="notice bad" role="alert">{{ failure }}</p>
      <p class="row">
        <button
          v-if="changeCount"
          type="button"
          class="button main"
          :aria-disabled="isLoading"
          @click="flow.confirm"
        >
          {{ t(preview.invalid ? "import.confirmValid" : "import.confirm") }}
        </button>
        <button type="button" class="button" @click="flow.back">{{ t("import.back") }}</button>
      </p>
    </template>
    <form v-else class="stack" @submit.prevent="isLoading || flow.check()">
      <p v-if="file" class="row apart">
        <bdi class="strong name">{{ file.name }}</bdi>
        <button type="button" class="button plain" @click="flow.choose(undefined)">
          {{ t("door.remove") }} <span class="unseen">{{ file.name }}</span>
        </button>
      </p>
      <FormField
        v-else
        v-slot="{ bind }"
        :label="t(`import.text.${kind}`)"
        :hint="t(`import.hint.${kind}`)"
      >
        <textarea v-model="text" v-bind="bind" rows="5" spellcheck="false" required />
      </FormField>
      <p>
        <button type="button" class="button" @click="fileInput?.click()">
          {{ t("import.file") }}
        </button>
        <input
          ref="fileInput"
          type="file"
          accept=".csv,.tsv,.txt,text/csv"
          hidden
          @change="chooseFile"
        />
      </p>
      <slot />
      <p v-if="failure" class="notice bad" role="alert">{{ failure }}</p>
      <p>
        <button class="button main" :aria-disabled="isLoading">{{ t("import.check") }}</button>
      </p>
    </form>
  </div>
</template>

<style scoped>
.step {
  outline: none;
}

.name {
  flex: 1;
  overflow-wrap: anywhere;
}
</style>
