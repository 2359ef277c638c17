<script setup lang="ts">
/** The name and description of an artist, for a form that uses `useFormSubmit`. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import type { FormErrors } from "@/users/formSubmit";

defineProps<{ errors: FormErrors }>();
const name = defineModel<string>("name", { required: true });
const description = defineModel<string>("description", { required: true });
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('artists.name')" :error="errors.name">
    <input v-bind="bind" v-model="name" name="name" maxlength="100" autocomplete="off" required />
  </FormField>
  <slot />
  <FormField
    v-slot="{ bind }"
    :label="t('artists.description')"
    :hint="t('artists.descriptionHint')"
    :error="errors.description"
  >
    <input v-bind="bind" v-model="description" name="description" maxlength="160" />
  </FormField>
</template>
