<script setup lang="ts">
/** Changes the password. Other devices are signed out, but the calendar feed URL stays valid. */
import { ref, useTemplateRef } from "vue";
import { body, users } from "@/api/client";
import type { ApiError } from "@/api/errors";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import OtpField from "@/users/OtpField.vue";
import PasswordField from "@/users/PasswordField.vue";
import { session, userId } from "@/users/session";
import { useCalendarUrl } from "@/users/settings/calendar";
import SubmitButton from "@/users/SubmitButton.vue";

const currentPassword = ref("");
const newPassword = ref("");
const otp = ref("");
const needsOtp = ref(false);
const { data: calendar } = useCalendarUrl();

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const passwords = { currentPassword: currentPassword.value, newPassword: newPassword.value };
    await body(
      users.PUT("/{user_id}/password", {
        params: { path: { user_id: userId.value } },
        body: { ...passwords, confirmPassword: newPassword.value, otp: otp.value },
      }),
    );
    [currentPassword, newPassword, otp].forEach((field) => (field.value = ""));
    needsOtp.value = false;
    const calendarNotice = calendar.value ? ` ${t("users.calendarStillActive")}` : "";
    showToast(t("users.passwordChanged") + calendarNotice);
  },
  mapError,
);

function mapError({ message, field }: ApiError, mayHaveSucceeded: boolean): FormErrors | undefined {
  if (field === "newPassword") return { newPassword: t("users.weakPassword") };
  if (/one-time code/.test(message)) {
    needsOtp.value = true;
    return { otp: t("users.codeRequired") };
  }
  if (field === "currentPassword") {
    return {
      currentPassword: t(mayHaveSucceeded ? "users.maybeChanged" : "users.wrongCurrentPassword"),
    };
  }
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <h3>{{ t("users.changePassword") }}</h3>
    <input
      type="text"
      name="username"
      autocomplete="username"
      :value="session?.account.username"
      hidden
    />
    <PasswordField
      v-model="currentPassword"
      :label="t('users.currentPassword')"
      name="currentPassword"
      autocomplete="current-password"
      :error="errors.currentPassword"
    />
    <PasswordField
      v-model="newPassword"
      :label="t('users.newPassword')"
      name="newPassword"
      autocomplete="new-password"
      :hint="t('users.passwordRules')"
      :error="errors.newPassword"
    />
    <OtpField v-if="needsOtp" v-model="otp" :error="errors.otp" />
    <SubmitButton
      :label="t('users.changePassword')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>
