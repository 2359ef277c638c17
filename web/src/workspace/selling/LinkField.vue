<script setup lang="ts">
/** A read-only URL with a button that copies it. */
import { copyLink } from "@/kit/clipboard";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const { label, hint, url } = defineProps<{ label: string; hint: string; url: string }>();
</script>

<template>
  <FormField v-slot="{ bind }" :label="label" :hint="hint">
    <div class="row small">
      <input v-bind="bind" :value="url" readonly />
      <button type="button" class="button" @click="copyLink(url)">
        {{ t("editor.copyLink") }} <span class="unseen">{{ label }}</span>
      </button>
    </div>
  </FormField>
</template>

<style scoped>
input {
  flex: 1 1 12rem;
}
</style>
