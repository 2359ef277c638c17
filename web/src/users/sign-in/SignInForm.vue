<script setup lang="ts">
/** The sign-in form. Asks for a one-time code if the account uses two-factor authentication. */
import { ref, useTemplateRef } from "vue";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import OtpField from "@/users/OtpField.vue";
import PasswordField from "@/users/PasswordField.vue";
import AuthorizeButton from "@/users/security/AuthorizeButton.vue";
import { signIn } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";

// `afterSignIn` is a prop because signing in can unmount the form, which then cannot emit events.
const { submitLabel, afterSignIn = undefined } = defineProps<{
  submitLabel: string;
  afterSignIn?: () => unknown;
}>();
const username = defineModel<string>("username", { default: "" });

const password = ref("");
const otp = ref("");
const needsOtp = ref(false);
const needsPasskey = ref(false);
const hasRequiredAction = ref(false);

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    await signIn({ username: username.value, password: password.value, otp: otp.value });
    afterSignIn?.();
  },
  mapError,
);

function mapError({ status, code }: ApiError): FormErrors | undefined {
  hasRequiredAction.value = code === "required-action";
  if (hasRequiredAction.value) return { "": t("users.setupIncomplete") };
  needsPasskey.value = code === "passkey-required";
  if (needsPasskey.value) return { "": t("security.passkeyRequired") };
  if (code === "otp-required") {
    needsOtp.value = true;
    return { otp: t("users.codeRequired") };
  }
  if (code === "deletion-scheduled") return { "": t("users.deletionScheduled") };
  if (status === 401)
    return { password: t(needsOtp.value ? "users.invalidCode" : "users.invalidCredentials") };
  if (status === 404) return { "": t("users.noProfile") };
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <FormField v-slot="{ bind }" :label="t('users.nameOrEmail')" :error="errors.username">
      <input
        v-bind="bind"
        v-model="username"
        name="username"
        autocomplete="username"
        autocapitalize="none"
        spellcheck="false"
        maxlength="255"
        required
      />
    </FormField>
    <PasswordField
      v-model="password"
      :label="t('users.password')"
      name="password"
      autocomplete="current-password"
      :error="errors.password"
    />
    <OtpField v-if="needsOtp" v-model="otp" :error="errors.otp" />
    <SubmitButton :label="submitLabel" :problem="errors['']" :is-submitting="isSubmitting" />
    <p v-if="hasRequiredAction">
      <AuthorizeButton :username="username">{{ t("users.finishSetup") }}</AuthorizeButton>
    </p>
    <p v-else-if="needsOtp || needsPasskey">
      <AuthorizeButton :username="username">{{ t("security.otherMethod") }}</AuthorizeButton>
    </p>
    <p>
      <RouterLink
        :to="{
          name: 'forgotten',
          query: { next: afterSignIn ? $route.fullPath : $route.query.next },
        }"
        >{{ t("users.forgotPassword") }}</RouterLink
      >
    </p>
  </form>
</template>
