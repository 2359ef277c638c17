<script setup lang="ts">
/** Shows the secret of a new API key, which cannot be read again. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import type { ApiKey } from "@/workspace/integrations/keys/queries";
import SecretField from "@/workspace/integrations/SecretField.vue";

const { apiKey } = defineProps<{ apiKey: ApiKey }>();
</script>

<template>
  <p class="notice">{{ t("apiKeys.shownOnce") }}</p>
  <SecretField
    :secret="apiKey.secret ?? ''"
    :label="t('apiKeys.secret')"
    :hint="t('apiKeys.secretHint')"
  />
  <FormField v-slot="{ bind }" :label="t('apiKeys.organizationId')">
    <input v-bind="bind" :value="apiKey.organizationId" readonly />
  </FormField>
</template>
