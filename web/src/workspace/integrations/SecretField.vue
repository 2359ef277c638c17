<script setup lang="ts">
/** A new secret with a copy button. It is selected, because it cannot be read again. */
import { onMounted, ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { secret, label, hint } = defineProps<{ secret: string; label: string; hint: string }>();

const input = useTemplateRef("input");
const status = ref("");

function select(): void {
  input.value?.focus();
  input.value?.select();
}

async function copy(): Promise<void> {
  try {
    await navigator.clipboard.writeText(secret);
    status.value = t("apiKeys.copied");
  } catch {
    select();
    status.value = t("apiKeys.copyFailed");
  }
}

onMounted(select);
</script>

<template>
  <FormField v-slot="{ bind }" :label="label" :hint="hint">
    <div class="row small">
      <input v-bind="bind" ref="input" :value="secret" readonly />
      <button type="button" class="button main" @click="copy">{{ t("users.copy") }}</button>
    </div>
    <p class="small" role="status">{{ status }}</p>
  </FormField>
</template>

<style scoped>
.row input {
  flex: 1 1 12rem;
}
</style>
