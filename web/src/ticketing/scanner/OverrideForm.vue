<script setup lang="ts">
/** Asks a lead for the reason to admit a rejected ticket. */
import { ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const emit = defineEmits<{ confirm: [reason: string] }>();

const reason = ref("");
const error = ref("");

function submit(): void {
  error.value = reason.value.trim() ? "" : t("scanner.reasonRequired");
  if (!error.value) emit("confirm", reason.value.trim());
}
</script>

<template>
  <form class="stack" novalidate @submit.prevent="submit">
    <FormField v-slot="{ bind }" :label="t('scanner.overrideReason')" :error>
      <input v-model="reason" v-bind="bind" maxlength="200" autocomplete="off" />
    </FormField>
    <button class="button main">{{ t("scanner.override") }}</button>
  </form>
</template>
