<script setup lang="ts">
/** Selects the ground for a measure. */
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { GROUNDS, moderationLabel, type Ground } from "@/moderation/labels";

const { error = "" } = defineProps<{ error?: string }>();
const ground = defineModel<Ground | undefined>({ required: true });
</script>

<template>
  <FormField v-slot="{ bind }" :label="t('admin.reason')" :error="error">
    <select v-model="ground" v-bind="bind" name="ground" required>
      <option v-for="code in GROUNDS" :key="code" :value="code">
        {{ moderationLabel("ground", code) }}
      </option>
    </select>
  </FormField>
</template>
