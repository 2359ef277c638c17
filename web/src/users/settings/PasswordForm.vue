<script setup lang="ts">
/** A new password; other devices are signed out by it, calendar programs go on. */
import { ref, useTemplateRef } from "vue";
import type { Failure } from "@/api/failure";
import { body, users } from "@/api/client";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { useCalendarAddress } from "@/users/settings/calendar";
import CodeField from "@/users/CodeField.vue";
import PasswordField from "@/users/PasswordField.vue";
import SendButton from "@/users/SendButton.vue";
import { useSending, type Problems } from "@/users/sending";
import { session, userId } from "@/users/session";

const current = ref("");
const wanted = ref("");
const otp = ref("");
const wantsCode = ref(false);
const { data: calendar } = useCalendarAddress();

const { problems, isSending, submit } = useSending(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const words = { currentPassword: current.value, newPassword: wanted.value };
    await body(
      users.PUT("/{user_id}/password", {
        params: { path: { user_id: userId.value } },
        body: { ...words, confirmPassword: wanted.value, otp: otp.value },
      }),
    );
    [current, wanted, otp].forEach((field) => (field.value = ""));
    wantsCode.value = false;
    const stays = calendar.value ? ` ${t("users.calendarStays")}` : "";
    tell(t("users.passwordChanged") + stays);
  },
  read,
);

function read({ message, field }: Failure, mayHaveArrived: boolean): Problems | undefined {
  if (field === "newPassword") return { newPassword: t("users.weakPassword") };
  if (/one-time code/.test(message)) {
    wantsCode.value = true;
    return { otp: t("users.codeWanted") };
  }
  if (field === "currentPassword") {
    return { currentPassword: t(mayHaveArrived ? "users.maybeChanged" : "users.wrongCurrent") };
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
      v-model="current"
      :label="t('users.currentPassword')"
      name="currentPassword"
      autocomplete="current-password"
      :error="problems.currentPassword"
    />
    <PasswordField
      v-model="wanted"
      :label="t('users.newPassword')"
      name="newPassword"
      autocomplete="new-password"
      :hint="t('users.passwordRules')"
      :error="problems.newPassword"
    />
    <CodeField v-if="wantsCode" v-model="otp" :error="problems.otp" />
    <SendButton
      :label="t('users.changePassword')"
      :problem="problems['']"
      :is-sending="isSending"
    />
  </form>
</template>
