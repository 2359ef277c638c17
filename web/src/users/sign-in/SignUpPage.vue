<script setup lang="ts">
/** The registration page for members and organizations. */
import { computed, ref, useTemplateRef } from "vue";
import { useRoute, useRouter } from "vue-router";
import { RESERVED_NAME, type ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { language, t } from "@/kit/language";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import PasswordField from "@/users/PasswordField.vue";
import AuthorizeButton from "@/users/security/AuthorizeButton.vue";
import { register } from "@/users/session";
import RoleChoice from "@/users/sign-in/RoleChoice.vue";
import TermsNotice from "@/users/sign-in/TermsNotice.vue";
import SubmitButton from "@/users/SubmitButton.vue";

const route = useRoute();
const router = useRouter();
const hasRequiredAction = ref(false);
const registration = ref({
  role: route.query.role === "organization" ? ("organization" as const) : ("member" as const),
  name: "",
  username: "",
  email: "",
  password: "",
});
// Buyers know an organizer by its name, so the server generates the username.
const isOrganizer = computed(() => registration.value.role === "organization");

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const { name, username, ...account } = registration.value;
    const names = isOrganizer.value ? { name } : { username };
    await register({ ...account, ...names, language: language.value });
    await router.replace(
      isOrganizer.value ? { name: "dashboard" } : { name: "welcome", query: route.query },
    );
  },
  mapError,
);

function mapError({ code, field }: ApiError, mayHaveSucceeded: boolean): FormErrors | undefined {
  hasRequiredAction.value = code === "required-action";
  if (hasRequiredAction.value) return { "": t("users.setupIncomplete") };
  if (code === "already-registered") {
    if (isOrganizer.value)
      return { email: t(mayHaveSucceeded ? "users.maybeRegistered" : "users.emailTaken") };
    return { username: t(mayHaveSucceeded ? "users.maybeRegistered" : "users.alreadyRegistered") };
  }
  if (field === "name" && registration.value.name.includes("@"))
    return { name: t("users.nameIsEmail") };
  if (field === "email") return { email: t("users.invalidEmail") };
  if (field === "username" && code !== RESERVED_NAME) return { username: t("users.badUsername") };
  if (field === "password") return { password: t("users.weakPassword") };
}
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('users.signUp')" />
    <form ref="form" class="panel stack" novalidate @submit.prevent="submit">
      <RoleChoice v-model="registration.role" />
      <FormField
        v-if="isOrganizer"
        v-slot="{ bind }"
        :label="t('users.organizerName')"
        :hint="t('users.organizerNameHint')"
        :error="errors.name"
      >
        <input
          v-bind="bind"
          v-model="registration.name"
          name="name"
          autocomplete="organization"
          maxlength="200"
          required
        />
      </FormField>
      <FormField
        v-else
        v-slot="{ bind }"
        :label="t('users.username')"
        :hint="t('users.usernameHint')"
        :error="errors.username"
      >
        <input
          v-bind="bind"
          v-model="registration.username"
          name="username"
          autocomplete="username"
          autocapitalize="none"
          spellcheck="false"
          maxlength="255"
          required
        />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('users.email')" :error="errors.email">
        <input
          v-bind="bind"
          v-model="registration.email"
          type="email"
          name="email"
          autocomplete="email"
          maxlength="255"
          required
        />
      </FormField>
      <PasswordField
        v-model="registration.password"
        :label="t('users.password')"
        name="password"
        autocomplete="new-password"
        :hint="t('users.passwordRules')"
        :error="errors.password"
      />
      <TermsNotice />
      <SubmitButton
        :label="t('users.signUp')"
        :problem="errors['']"
        :is-submitting="isSubmitting"
      />
      <p v-if="hasRequiredAction">
        <AuthorizeButton :username="registration.email">{{
          t("users.finishSetup")
        }}</AuthorizeButton>
      </p>
    </form>
    <p class="row">
      {{ t("users.haveAccount") }}
      <RouterLink :to="{ name: 'signIn', query: route.query }" class="button">
        {{ t("signIn") }}
      </RouterLink>
    </p>
  </div>
</template>
