<script setup lang="ts">
/** Replaces the signing secret of a webhook endpoint. */
import { ref, useTemplateRef } from "vue";
import { t } from "@/kit/language";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { rotateSecret, type Webhook } from "@/workspace/integrations/webhooks/queries";
import ChoiceLabel from "@/workspace/team/ChoiceLabel.vue";

const { webhook } = defineProps<{ webhook: Webhook }>();
const emit = defineEmits<{ rotated: [secret: string] }>();

const overlapHours = ref(24);
const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => emit("rotated", (await rotateSecret(webhook, overlapHours.value)).secret),
);
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <fieldset>
      <legend>{{ t("webhooks.overlap") }}</legend>
      <ChoiceLabel v-for="hours in [24, 0] as const" :key="hours">
        <input v-model="overlapHours" type="radio" name="overlapHours" :value="hours" />
        {{ t(`webhooks.overlap.${hours}`) }}
      </ChoiceLabel>
    </fieldset>
    <SubmitButton
      :label="t('webhooks.rotate')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>
