<script setup lang="ts">
/** The texts of the statement of reasons for an action. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import type { FormErrors } from "@/users/formSubmit";

const { errors } = defineProps<{ errors: FormErrors }>();
const facts = defineModel<string>("facts", { required: true });
const reference = defineModel<string>("reference", { required: true });
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('admin.decision.reference')" :error="errors.reference">
    <input v-model.trim="reference" v-bind="bind" name="reference" maxlength="300" required />
  </FormField>
  <FormField
    v-slot="{ bind }"
    :label="t('admin.decision.facts')"
    :hint="t('admin.decision.sharedText')"
    :error="errors.facts"
  >
    <textarea v-model.trim="facts" v-bind="bind" name="facts" maxlength="2000" required />
  </FormField>
</template>
