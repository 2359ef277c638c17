<script setup lang="ts">
/** Imports subscribers, with the organizer's declaration of consent. */
import { ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { language, t } from "@/kit/language";
import { importContacts, useRefresh } from "@/workspace/audience/contacts";
import ImportFlow from "@/workspace/imports/ImportFlow.vue";
import type { Upload } from "@/workspace/imports/imports";

const { declaration } = defineProps<{ declaration: string }>();

const origin = ref("");
const hasConsent = ref(false);
const refresh = useRefresh();

function send(upload: Upload) {
  const consent = { origin: origin.value, hasConsent: hasConsent.value, language: language.value };
  return importContacts({ ...upload, ...consent });
}
</script>

<template>
  <ImportFlow kind="contacts" :send @imported="refresh">
    <FormField v-slot="{ bind }" :label="t('audience.importOrigin')">
      <input v-model.trim="origin" v-bind="bind" maxlength="200" required />
    </FormField>
    <label class="declaration">
      <input v-model="hasConsent" type="checkbox" required />
      <span>{{ declaration }}</span>
    </label>
  </ImportFlow>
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
