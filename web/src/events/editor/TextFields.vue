<script setup lang="ts">
/** The title and description fields of an event. */
import { computed } from "vue";
import type { Form } from "@/events/editor/form";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { saved } = defineProps<{ saved: Form }>();
const title = defineModel<string>("title", { required: true });
const description = defineModel<string>("description", { required: true });

const titleHint = computed(() => {
  const { length } = title.value.trim();
  return length && length < 3 ? t("editor.titleShort") : "";
});

/** Returns a hint that the saved text still applies, if the user has emptied the field. */
function emptyFieldHint(text: string, savedText: string): string {
  return savedText && !text.trim() ? t("editor.textKept") : "";
}
</script>

<template>
  <div class="stack">
    <FormField
      v-slot="{ bind }"
      :label="t('editor.title')"
      :hint="titleHint || emptyFieldHint(title, saved.title)"
    >
      <input v-bind="bind" v-model="title" maxlength="200" autocomplete="off" class="title" />
    </FormField>
    <FormField
      v-slot="{ bind }"
      :label="t('event.about')"
      :hint="emptyFieldHint(description, saved.description)"
    >
      <textarea v-bind="bind" v-model="description" maxlength="5000" rows="6" />
    </FormField>
  </div>
</template>

<style scoped>
.title {
  font: 700 var(--step-2) / 1.2 var(--display);
}
</style>
