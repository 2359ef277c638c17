<script setup lang="ts">
/** Creates or edits a webhook endpoint. */
import { ref, useTemplateRef } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { acting } from "@/teams/acting";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";
import { saveWebhook, type Webhook } from "@/workspace/integrations/webhooks/queries";
import ChoiceLabel from "@/workspace/team/ChoiceLabel.vue";

const { webhook } = defineProps<{ webhook: Webhook | undefined }>();
const emit = defineEmits<{ saved: [webhook: Webhook] }>();

const TYPES = ["order.confirmed", "order.refunded", "order.updated", "ticket.checked_in"] as const;

const url = ref(webhook?.url ?? "");
const selected = ref(webhook ? [...webhook.types] : ["order.confirmed", "order.refunded"]);
const isPaused = ref(webhook?.status === "paused");

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const types = TYPES.filter((type) => selected.value.includes(type));
    emit("saved", await saveWebhook(webhook, { url: url.value, types, isPaused: isPaused.value }));
  },
  ({ code, field }): Record<string, string> | undefined => {
    if (code === "webhook-limit") return { "": t("webhooks.tooMany") };
    if (field === "types") return { "": t("webhooks.chooseType") };
    return field === "url" ? { url: t("webhooks.invalidUrl") } : undefined;
  },
);
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <FormField v-slot="{ bind }" :label="t('webhooks.url')" :error="errors.url">
      <input
        v-bind="bind"
        v-model.trim="url"
        name="url"
        inputmode="url"
        autocomplete="off"
        autocapitalize="none"
        maxlength="1000"
        required
      />
    </FormField>
    <fieldset>
      <legend>{{ t("webhooks.types") }}</legend>
      <ChoiceLabel v-for="type in TYPES" :key="type">
        <input v-model="selected" type="checkbox" :value="type" />
        <span>
          {{ t(`webhooks.type.${type}`) }} <code class="quiet small">{{ type }}</code>
        </span>
      </ChoiceLabel>
    </fieldset>
    <ChoiceLabel v-if="webhook">
      <input v-model="isPaused" type="checkbox" />{{ t("webhooks.pause") }}
    </ChoiceLabel>
    <p v-if="acting" class="quiet small">{{ t("webhooks.memberHint") }}</p>
    <SubmitButton :label="t('users.save')" :problem="errors['']" :is-submitting="isSubmitting" />
  </form>
</template>
