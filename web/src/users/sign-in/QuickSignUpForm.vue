<script setup lang="ts">
/** Registers a member by name, email and password. The server generates the username. */
import { ref, useTemplateRef } from "vue";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { language, t } from "@/kit/language";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import PasswordField from "@/users/PasswordField.vue";
import AuthorizeButton from "@/users/security/AuthorizeButton.vue";
import { register } from "@/users/session";
import TermsNotice from "@/users/sign-in/TermsNotice.vue";
import SubmitButton from "@/users/SubmitButton.vue";

// `afterSignIn` is a prop because signing in unmounts the form, which then cannot emit events.
const {
  submitLabel,
  afterSignIn,
  invitationToken = "",
} = defineProps<{
  submitLabel: string;
  afterSignIn: () => unknown;
  /** The token of a team invitation. It proves the email address, which is then read-only. */
  invitationToken?: string;
}>();
const email = defineModel<string>("email", { required: true });

const name = ref("");
const password = ref("");
const hasRequiredAction = ref(false);

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    await register({
      name: name.value,
      email: email.value,
      password: password.value,
      role: "member",
      language: language.value,
      invitationToken,
    });
    afterSignIn();
  },
  mapError,
);

function mapError({ code, field }: ApiError, mayHaveSucceeded: boolean): FormErrors | undefined {
  hasRequiredAction.value = code === "required-action";
  if (hasRequiredAction.value) return { "": t("users.setupIncomplete") };
  if (code === "already-registered") {
    return { email: t(mayHaveSucceeded ? "users.maybeRegistered" : "users.emailTaken") };
  }
  if (code === "invitation-not-found") return { "": t("teams.acceptError.invitation-not-found") };
  if (field === "name" && name.value.includes("@")) return { name: t("users.nameIsEmail") };
  if (field === "email") return { email: t("users.invalidEmail") };
  if (field === "password") return { password: t("users.weakPassword") };
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <FormField
      v-slot="{ bind }"
      :label="t('users.fullName')"
      :hint="invitationToken ? '' : t('checkout.nameHint')"
      :error="errors.name"
    >
      <input
        v-bind="bind"
        v-model="name"
        name="name"
        autocomplete="name"
        maxlength="200"
        required
      />
    </FormField>
    <FormField v-slot="{ bind }" :label="t('users.email')" :error="errors.email">
      <input
        v-bind="bind"
        v-model="email"
        type="email"
        name="email"
        autocomplete="email"
        maxlength="255"
        :readonly="invitationToken !== ''"
        required
      />
    </FormField>
    <PasswordField
      v-model="password"
      :label="t('users.password')"
      name="password"
      autocomplete="new-password"
      :hint="t('users.passwordRules')"
      :error="errors.password"
    />
    <TermsNotice />
    <SubmitButton :label="submitLabel" :problem="errors['']" :is-submitting="isSubmitting" />
    <p v-if="hasRequiredAction">
      <AuthorizeButton :username="email">{{ t("users.finishSetup") }}</AuthorizeButton>
    </p>
  </form>
</template>
