<script setup lang="ts">
/** The sign-in page. Asks for a one-time code if the account uses two-factor authentication. */
import { ref, useTemplateRef, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { accountConsoleUrl } from "@/users/accountPage";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import OtpField from "@/users/OtpField.vue";
import PasswordField from "@/users/PasswordField.vue";
import { signIn, userId } from "@/users/session";
import { useDestination } from "@/users/sign-in/destination";
import SubmitButton from "@/users/SubmitButton.vue";

const route = useRoute();
const router = useRouter();
const destination = useDestination();
const username = ref("");
const password = ref("");
const otp = ref("");
const needsOtp = ref(false);
const hasRequiredAction = ref(false);

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  () => signIn({ username: username.value, password: password.value, otp: otp.value }),
  mapError,
);

function mapError({ status, code }: ApiError): FormErrors | undefined {
  hasRequiredAction.value = code === "required-action";
  if (hasRequiredAction.value) return { "": t("users.stepMissing") };
  if (code === "otp-required") {
    needsOtp.value = true;
    return { otp: t("users.codeWanted") };
  }
  if (status === 401) return { password: t(needsOtp.value ? "users.wrongCode" : "users.wrong") };
  if (status === 404) return { "": t("users.noProfile") };
}

/**
 * Opens the destination. Goes back if it is the previous page, to avoid a duplicate history entry.
 */
function redirect(): void {
  if (history.state?.back === destination.value) router.back();
  else void router.replace(destination.value);
}

// Watching the user ID also redirects after a sign-in in another tab.
watch(userId, (id) => id && redirect(), { immediate: true });
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('signIn')" />
    <form ref="form" class="panel stack" novalidate @submit.prevent="submit">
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
      <SubmitButton :label="t('signIn')" :problem="errors['']" :is-submitting="isSubmitting" />
      <p v-if="hasRequiredAction">
        <a :href="accountConsoleUrl()">{{ t("users.finishStep") }}</a>
      </p>
      <p>
        <RouterLink :to="{ name: 'forgotten' }">{{ t("users.forgotten") }}</RouterLink>
      </p>
    </form>
    <p class="row">
      {{ t("users.noAccount") }}
      <RouterLink :to="{ name: 'signUp', query: route.query }" class="button">
        {{ t("users.signUp") }}
      </RouterLink>
    </p>
  </div>
</template>
