<script setup lang="ts">
/** The minimum age, last entry, dress code and accessibility fields of an event. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const AGES = [14, 16, 18, 19, 20, 21, 23, 25, 30];

defineProps<{ isOwner: boolean }>();
const minimumAge = defineModel<number | null>("minimumAge", { required: true });
const lastEntry = defineModel<string>("lastEntry", { required: true });
const dressCode = defineModel<string>("dressCode", { required: true });
const accessibility = defineModel<string>("accessibility", { required: true });
</script>

<template>
  <fieldset class="stack">
    <legend>{{ t("event.entry") }}</legend>
    <div v-if="isOwner" class="fields">
      <FormField v-slot="{ bind }" :label="t('event.minimumAge')">
        <select v-bind="bind" v-model="minimumAge">
          <option v-for="age in new Set([null, ...AGES, minimumAge])" :key="age ?? 0" :value="age">
            {{ age ? `${age}+` : t("editor.noMinimumAge") }}
          </option>
        </select>
      </FormField>
      <FormField v-slot="{ bind }" :label="t('event.lastEntry')">
        <input v-bind="bind" v-model="lastEntry" type="time" />
      </FormField>
    </div>
    <FormField v-slot="{ bind }" :label="t('event.dressCode')">
      <input v-bind="bind" v-model="dressCode" maxlength="200" />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('event.accessibility')"
      :hint="t('editor.accessibilityHint')"
    >
      <textarea v-bind="bind" v-model="accessibility" maxlength="1000" rows="2" />
    </FormField>
  </fieldset>
</template>

<style scoped>
.fields {
  display: grid;
  gap: var(--gap);
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 9rem), 1fr));
}
</style>
