<script setup lang="ts">
/** Shows the secret of a new API key, which cannot be read again. */
import { onMounted, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import type { ApiKey } from "@/workspace/integrations/keys/queries";

const { apiKey } = defineProps<{ apiKey: ApiKey }>();

const input = useTemplateRef("input");
const status = ref("");

function select(): void {
  input.value?.focus();
  input.value?.select();
}

async function copy(): Promise<void> {
  try {
    await navigator.clipboard.writeText(apiKey.secret ?? "");
    status.value = t("apiKeys.copied");
  } catch {
    select();
    status.value = t("apiKeys.copyFailed");
  }
}

onMounted(select);
</script>

<template>
  <p class="notice">{{ t("apiKeys.shownOnce") }}</p>
  <FormField v-slot="{ bind }" :label="t('apiKeys.secret')" :hint="t('apiKeys.secretHint')">
    <div class="row small">
      <input v-bind="bind" ref="input" :value="apiKey.secret" readonly />
      <button type="button" class="button main" @click="copy">{{ t("users.copy") }}</button>
    </div>
  </FormField>
  <FormField v-slot="{ bind }" :label="t('apiKeys.organizationId')">
    <input v-bind="bind" :value="apiKey.organizationId" readonly />
  </FormField>
  <p class="small" role="status">{{ status }}</p>
</template>

<style scoped>
.row input {
  flex: 1 1 12rem;
}
</style>
