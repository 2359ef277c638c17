<script setup lang="ts">
/** Edits one checkout question. */
import { computed, reactive, ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { searchKey, t } from "@/kit/language";
import { typeName } from "@/ticketing/offers";
import type { Question } from "@/ticketing/questions/answers";
import TickField from "@/ticketing/questions/TickField.vue";

const { question, others, types, problem, isSaving } = defineProps<{
  question: Question | undefined;
  others: Question[];
  types: { id: string; name: string }[];
  problem: string;
  isSaving: boolean;
}>();
const emit = defineEmits<{ save: [question: Question] }>();

const KINDS = ["text", "choice", "checkbox"] as const;
const SCOPES = ["order", "ticket"] as const;
const MAX_OPTIONS = 20;
const MAX_OPTION_LENGTH = 80;

const draft = reactive({
  label: question?.label ?? "",
  kind: question?.kind ?? "text",
  scope: question?.scope ?? "order",
  isRequired: question?.isRequired ?? false,
  lines: question?.options.join("\n") ?? "",
  isLimited: Boolean(question?.ticketTypeIds),
  typeIds: types.map(({ id }) => id).filter((id) => question?.ticketTypeIds?.includes(id)),
});
const isSubmitted = ref(false);
const options = computed(() => {
  const lines = draft.kind === "choice" ? draft.lines.split("\n") : [];
  return [...new Set(lines.map((line) => line.trim()).filter(Boolean))];
});
const errors = computed(() => {
  const { length } = options.value;
  const fits = options.value.every((option) => option.length <= MAX_OPTION_LENGTH);
  const hasOptions = draft.kind !== "choice" || (length > 1 && length <= MAX_OPTIONS && fits);
  const isTaken = others.some(({ label }) => searchKey(label) === searchKey(draft.label));
  return {
    label: isTaken ? t("questions.labelTaken") : "",
    options: isSubmitted.value && !hasOptions ? t("questions.invalidOptions") : "",
    types: isSubmitted.value && draft.isLimited && !draft.typeIds.length,
  };
});

function save(): void {
  isSubmitted.value = true;
  if (isSaving || Object.values(errors.value).some(Boolean)) return;
  const { label, kind, scope, isRequired } = draft;
  const ticketTypeIds = draft.isLimited ? draft.typeIds : undefined;
  emit("save", { label, kind, scope, isRequired, options: options.value, ticketTypeIds });
}
</script>

<template>
  <form class="stack" @submit.prevent="save">
    <FormField
      v-slot="{ bind }"
      :label="t('questions.label')"
      :hint="question && t('questions.labelHint')"
      :error="errors.label"
    >
      <input v-model.trim="draft.label" v-bind="bind" maxlength="200" required autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('questions.kind')">
      <select v-model="draft.kind" v-bind="bind">
        <option v-for="kind in KINDS" :key="kind" :value="kind">
          {{ t(`questions.kind.${kind}`) }}
        </option>
      </select>
    </FormField>
    <FormField
      v-if="draft.kind === 'choice'"
      v-slot="{ bind }"
      :label="t('questions.options')"
      :error="errors.options"
    >
      <textarea v-model="draft.lines" v-bind="bind" rows="4" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('questions.scope')">
      <select v-model="draft.scope" v-bind="bind">
        <option v-for="scope in SCOPES" :key="scope" :value="scope">
          {{ t(`questions.scope.${scope}`) }}
        </option>
      </select>
    </FormField>
    <div>
      <TickField v-model="draft.isRequired" :label="t('questions.required')" />
      <TickField
        v-model="draft.isLimited"
        :label="t('questions.limited')"
        :error="errors.types ? t('questions.chooseType') : ''"
      />
      <div v-if="draft.isLimited" class="types" role="group" :aria-label="t('questions.limited')">
        <label v-for="type in types" :key="type.id" class="row">
          <input v-model="draft.typeIds" type="checkbox" :value="type.id" />
          {{ typeName(type.name) }}
        </label>
      </div>
    </div>
    <p v-if="problem" class="notice bad" role="alert">{{ problem }}</p>
    <p>
      <button class="button main" :aria-disabled="isSaving">{{ t("door.save") }}</button>
    </p>
  </form>
</template>

<style scoped>
.types label {
  flex-wrap: nowrap;
  min-block-size: 2.75rem;
  margin-inline-start: 2rem;
}
</style>
