<script setup lang="ts">
/** Exchanges the password, and the second factor if there is one, for a step-up token. */
import { computed, onUnmounted, ref, useTemplateRef } from "vue";
import { useRouter } from "vue-router";
import { body, users } from "@/api/client";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import OtpField from "@/users/OtpField.vue";
import PasswordField from "@/users/PasswordField.vue";
import { useSecondFactors } from "@/users/security/secondFactors";
import { session } from "@/users/session";
import { needsPasswordForm, setStepUpToken } from "@/users/stepUp";
import SubmitButton from "@/users/SubmitButton.vue";

const emit = defineEmits<{ confirmed: [] }>();
const password = ref("");
const otp = ref("");
const needsOtp = ref(false);
const emailCode = ref("");
const needsEmailCode = ref(false);
const { data: factors } = useSecondFactors();
const hasAuthenticator = computed(() => factors.value?.some(({ type }) => type === "otp"));
const hasOnlyPasskeys = computed(() => factors.value?.length && !hasAuthenticator.value);
const router = useRouter();
onUnmounted(() => (needsPasswordForm.value = false));

/** Opens Keycloak's page in a window of its own, so that the form behind the dialog survives. */
function confirmOnKeycloak(): void {
  window.open(router.resolve({ name: "authorization", query: { confirm: null } }).href);
}

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const credentials = { password: password.value, otp: otp.value, emailCode: emailCode.value };
    const { stepUpToken } = await body(users.POST("/step-up", { body: credentials }));
    setStepUpToken(stepUpToken, true);
    emit("confirmed");
  },
  mapError,
);

function mapError({ code, field }: ApiError): FormErrors | undefined {
  if (code === "otp-required") {
    needsOtp.value = true;
    return { otp: t("users.codeRequired") };
  }
  if (code === "email-code-required") {
    const message = t(emailCode.value ? "security.emailCodeInvalid" : "security.emailCodeSent");
    needsEmailCode.value = true;
    emailCode.value = "";
    return { emailCode: message };
  }
  if (field === "password")
    return { password: t(otp.value ? "users.invalidCode" : "users.wrongCurrentPassword") };
}
</script>

<template>
  <form
    v-if="!hasOnlyPasskeys || needsPasswordForm"
    ref="form"
    class="stack"
    novalidate
    @submit.prevent="submit"
  >
    <p>{{ t("security.confirmHint") }}</p>
    <input
      type="text"
      name="username"
      autocomplete="username"
      :value="session?.account.username"
      hidden
    />
    <PasswordField
      v-model="password"
      :label="t('users.password')"
      name="password"
      autocomplete="current-password"
      :error="errors.password"
    />
    <OtpField v-if="needsOtp || hasAuthenticator" v-model="otp" :error="errors.otp" />
    <!-- The field is optional, because submitting it empty requests a code. -->
    <FormField
      v-if="needsEmailCode"
      v-slot="{ bind }"
      :label="t('security.emailCode')"
      :error="errors.emailCode"
    >
      <input
        v-bind="bind"
        v-model.trim="emailCode"
        name="emailCode"
        autocomplete="one-time-code"
        autocapitalize="characters"
        spellcheck="false"
      />
    </FormField>
    <SubmitButton
      :label="t('security.continue')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
  <p v-if="factors?.length && !needsEmailCode && !needsPasswordForm">
    <button
      type="button"
      class="button"
      :class="{ main: hasOnlyPasskeys }"
      @click="confirmOnKeycloak"
    >
      {{ t("security.otherMethod") }}
    </button>
  </p>
</template>
