<script setup lang="ts">
/** The inputs for questions and for the minimum age. `showsErrors` marks the missing answers. */
import { computed } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { valueOf, type Draft, type Field } from "@/ticketing/questions/answers";
import TickField from "@/ticketing/questions/TickField.vue";

const {
  fields,
  minimumAge = 0,
  ageLabel,
  showsErrors,
  legendOf = () => "",
} = defineProps<{
  fields: Field[];
  minimumAge?: number | null;
  ageLabel: string;
  showsErrors: boolean;
  /** Names the ticket at a position. */
  legendOf?: (itemIndex: number) => string;
}>();
const draft = defineModel<Draft>({ required: true });

const groups = computed(() =>
  [...new Set(fields.map(({ itemIndex }) => itemIndex))].map((index) => ({
    legend: index === undefined ? "" : legendOf(index),
    members: fields.filter(({ itemIndex }) => itemIndex === index),
  })),
);
// A higher minimum age needs a new confirmation.
const isOldEnough = computed({
  get: () => draft.value.confirmedAge === minimumAge,
  set: (isTicked) => (draft.value.confirmedAge = (isTicked && minimumAge) || undefined),
});

function label({ question }: Field): string {
  return question.isRequired ? question.label : t("questions.optional", { label: question.label });
}

function error(field: Field): string {
  if (!showsErrors || !field.question.isRequired || valueOf(field, draft.value)) return "";
  return t(field.question.kind === "checkbox" ? "questions.tickRequired" : "users.required");
}
</script>

<template>
  <div v-if="fields.length || minimumAge" class="questions stack">
    <component
      :is="legend ? 'fieldset' : 'div'"
      v-for="{ legend, members } in groups"
      :key="members[0]?.key"
      class="stack"
    >
      <legend v-if="legend" class="quiet">{{ legend }}</legend>
      <template v-for="field in members" :key="field.key">
        <TickField
          v-if="field.question.kind === 'checkbox'"
          :model-value="draft.values[field.key] === true"
          :label="label(field)"
          :error="error(field)"
          @update:model-value="draft.values[field.key] = $event"
        />
        <FormField v-else v-slot="{ bind }" :label="label(field)" :error="error(field)">
          <select
            v-if="field.question.kind === 'choice'"
            v-model="draft.values[field.key]"
            v-bind="bind"
          >
            <option :value="undefined">{{ t("questions.choose") }}</option>
            <option v-for="option in field.question.options" :key="option" :value="option">
              {{ option }}
            </option>
          </select>
          <input
            v-else
            v-model="draft.values[field.key]"
            v-bind="bind"
            maxlength="200"
            autocomplete="off"
          />
        </FormField>
      </template>
    </component>
    <TickField
      v-if="minimumAge"
      v-model="isOldEnough"
      :label="ageLabel"
      :error="showsErrors && !isOldEnough ? t('questions.tickRequired') : ''"
    />
  </div>
</template>

<style scoped>
.questions {
  overflow-wrap: anywhere;
}

/* A missing answer gets the focus, and its label must not scroll under the header. */
.questions :is(input, select) {
  scroll-margin-block-start: 5rem;
}

legend {
  margin-block-end: var(--gap-small);
}
</style>
