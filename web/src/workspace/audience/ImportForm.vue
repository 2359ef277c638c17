<script setup lang="ts">
/** Imports pasted addresses or a CSV file, with the organizer's declaration of consent. */
import { computed, ref, useTemplateRef } from "vue";
import { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { language, t } from "@/kit/language";
import { moderationError } from "@/moderation/errors";
import { useImport } from "@/workspace/audience/contacts";

const { declaration } = defineProps<{ declaration: string }>();

const text = ref("");
const origin = ref("");
const hasConsent = ref(false);
const fileInput = useTemplateRef("fileInput");
const { mutate, data: result, error, isLoading } = useImport();

const field = computed(() => (error.value instanceof ApiError ? error.value.field : undefined));
const textError = computed(() => {
  const failure = error.value;
  if (!(failure instanceof ApiError)) return "";
  if (failure.status === 409) return t("audience.importFull");
  if (failure.status !== 413 && field.value !== "text") return "";
  const line = /line (\d+)/.exec(failure.message)?.[1];
  return line ? t("audience.importBadLine", { line }) : t("audience.importSize");
});

async function readFile(): Promise<void> {
  const input = fileInput.value;
  const file = input?.files?.[0];
  if (!input || !file) return;
  text.value = await file.text();
  input.value = "";
}

function submit(): void {
  if (isLoading.value) return;
  mutate({
    text: text.value,
    origin: origin.value,
    hasConsent: hasConsent.value,
    language: language.value,
  });
}
</script>

<template>
  <div v-if="result" class="stack small" role="status">
    <p class="strong">{{ t("audience.importAdded", { count: result.added }) }}</p>
    <p v-if="result.existing">{{ t("audience.importExisting", { count: result.existing }) }}</p>
    <p v-if="result.suppressed">
      {{ t("audience.importSuppressed", { count: result.suppressed }) }}
    </p>
  </div>
  <form v-else class="stack" @submit.prevent="submit">
    <FormField
      v-slot="{ bind }"
      :label="t('audience.importText')"
      :hint="t('audience.importHint')"
      :error="textError"
    >
      <textarea v-model="text" v-bind="bind" rows="5" spellcheck="false" required />
    </FormField>
    <p>
      <button type="button" class="button" @click="fileInput?.click()">
        {{ t("audience.importFile") }}
      </button>
      <input ref="fileInput" type="file" accept=".csv,.txt,text/csv" hidden @change="readFile" />
    </p>
    <FormField v-slot="{ bind }" :label="t('audience.importOrigin')">
      <input v-model.trim="origin" v-bind="bind" maxlength="200" required />
    </FormField>
    <label class="declaration">
      <input v-model="hasConsent" type="checkbox" required />
      <span>{{ declaration }}</span>
    </label>
    <p v-if="error && !textError" class="notice bad" role="alert">
      {{ moderationError(error) || t("problem.notSaved") }}
    </p>
    <p>
      <button class="button main" :aria-disabled="isLoading">{{ t("audience.import") }}</button>
    </p>
  </form>
</template>

<style scoped>
.declaration {
  display: flex;
  gap: 0.75rem;
  align-items: start;
}

.declaration input {
  flex: none;
}
</style>
