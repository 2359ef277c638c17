<script setup lang="ts">
/** Requests a change of the email address. A link sent to the new address completes it. */
import { ref, useTemplateRef } from "vue";
import { body, users } from "@/api/client";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import { hasVerifiedEmail, isStaff, session, userId } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";
import { useVerificationEmail } from "@/users/verification";

const { mutate: resend, isLoading: isResending } = useVerificationEmail();
const email = ref("");
const sentTo = ref("");

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const params = { path: { user_id: userId.value } };
    sentTo.value = "";
    await body(users.POST("/{user_id}/email-change", { params, body: { email: email.value } }));
    sentTo.value = email.value;
    email.value = "";
  },
  mapError,
);

function mapError({ code, field }: ApiError): FormErrors | undefined {
  if (code === "step-up-required") return {};
  if (code === "too-many-email-changes") return { "": t("emailChange.tooMany") };
  if (field !== "email") return;
  const isCurrent = email.value.toLowerCase() === session.value?.account.email?.toLowerCase();
  return { email: t(isCurrent ? "emailChange.same" : "users.invalidEmail") };
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <h3>{{ t("emailChange.title") }}</h3>
    <p class="quiet">{{ t("emailChange.current", { email: session?.account.email ?? "" }) }}</p>
    <p v-if="!hasVerifiedEmail">
      <button type="button" class="button" :aria-disabled="isResending" @click="resend()">
        {{ t("users.resendVerification") }}
      </button>
    </p>
    <p v-if="isStaff" class="notice">{{ t("emailChange.administrator") }}</p>
    <FormField v-slot="{ bind }" :label="t('emailChange.new')" :error="errors.email">
      <input
        v-bind="bind"
        v-model.trim="email"
        type="email"
        name="email"
        autocomplete="email"
        maxlength="255"
        required
      />
    </FormField>
    <p v-if="sentTo" class="notice good" role="status">
      {{ t("emailChange.sent", { email: sentTo }) }}
    </p>
    <SubmitButton
      :label="t('emailChange.send')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>

<style scoped>
p {
  overflow-wrap: anywhere;
}
</style>
