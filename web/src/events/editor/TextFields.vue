<script setup lang="ts">
/** The title and description fields of an event. */
import { computed, ref } from "vue";
import EventDescription from "@/events/description/EventDescription.vue";
import type { Form } from "@/events/editor/form";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { saved } = defineProps<{ saved: Form }>();
const title = defineModel<string>("title", { required: true });
const description = defineModel<string>("description", { required: true });

const isPreviewOpen = ref(false);
const titleHint = computed(() => {
  const { length } = title.value.trim();
  if (!length) return saved.title ? t("editor.titleRequired") : "";
  return length < 3 ? t("editor.titleShort") : "";
});
</script>

<template>
  <div class="stack">
    <FormField v-slot="{ bind }" :label="t('editor.title')" :hint="titleHint">
      <input v-bind="bind" v-model="title" maxlength="200" autocomplete="off" class="title" />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('event.about')" :hint="t('editor.formattingHint')">
      <textarea v-bind="bind" v-model="description" maxlength="5000" rows="3" />
    </FormField>
    <details v-if="description.trim()" @toggle="isPreviewOpen = $event.newState === 'open'">
      <summary>{{ t("editor.formattingPreview") }}</summary>
      <div v-if="isPreviewOpen" class="panel"><EventDescription :text="description" /></div>
    </details>
  </div>
</template>

<style scoped>
summary {
  padding-block: 0.5rem;
  cursor: pointer;
}

.title {
  font: 700 var(--step-2) / 1.2 var(--display);
}
</style>
