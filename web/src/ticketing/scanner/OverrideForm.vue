<script setup lang="ts">
/** Asks a lead for their name, and for the reason to admit a rejected ticket. */
import { ref } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { previousName } = defineProps<{ previousName: string }>();
const emit = defineEmits<{ confirm: [override: { overrideReason: string; overrideBy: string }] }>();

const reason = ref("");
const name = ref(previousName);
const reasonError = ref("");
const nameError = ref("");

function submit(): void {
  reasonError.value = reason.value ? "" : t("scanner.reasonRequired");
  nameError.value = name.value ? "" : t("scanner.nameRequired");
  if (reason.value && name.value) {
    emit("confirm", { overrideReason: reason.value, overrideBy: name.value });
  }
}
</script>

<template>
  <form class="stack" novalidate @submit.prevent="submit">
    <FormField v-slot="{ bind }" :label="t('scanner.overrideReason')" :error="reasonError">
      <input v-model.trim="reason" v-bind="bind" maxlength="200" autocomplete="off" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('scanner.overrideBy')" :error="nameError">
      <input v-model.trim="name" v-bind="bind" maxlength="60" autocomplete="name" />
    </FormField>
    <button class="button main">{{ t("scanner.override") }}</button>
  </form>
</template>
