<script setup lang="ts">
/** Making an account, for a member or an organization. */
import { ref, useTemplateRef } from "vue";
import { useRoute, useRouter } from "vue-router";
import type { Failure } from "@/api/failure";
import FormField from "@/kit/components/FormField.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { language, t } from "@/kit/language";
import { accountPage } from "@/users/accountPage";
import PasswordField from "@/users/PasswordField.vue";
import RoleChoice from "@/users/sign-in/RoleChoice.vue";
import SendButton from "@/users/SendButton.vue";
import { useSending, type Problems } from "@/users/sending";
import { register } from "@/users/session";

const route = useRoute();
const router = useRouter();
const lacksStep = ref(false);
const wished = ref({
  role: route.query.role === "organization" ? "organization" : "member",
  username: "",
  email: "",
  password: "",
});

const { problems, isSending, submit } = useSending(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    await register({ ...wished.value, language: language.value });
    await router.replace({ name: "welcome", query: route.query });
  },
  read,
);

function read({ code, field }: Failure, mayHaveArrived: boolean): Problems | undefined {
  lacksStep.value = code === "required-action";
  if (lacksStep.value) return { "": t("users.stepMissing") };
  if (code === "already-registered") {
    return { username: t(mayHaveArrived ? "users.maybeRegistered" : "users.taken") };
  }
  if (field === "email") return { email: t("users.notAnEmail") };
  if (field === "username") return { username: t("users.badUsername") };
  if (field === "password") return { password: t("users.weakPassword") };
}
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('users.signUp')" />
    <form ref="form" class="panel stack" novalidate @submit.prevent="submit">
      <RoleChoice v-model="wished.role" />
      <FormField
        v-slot="{ bind }"
        :label="t('users.username')"
        :hint="t('users.usernameHint')"
        :error="problems.username"
      >
        <input
          v-bind="bind"
          v-model="wished.username"
          name="username"
          autocomplete="username"
          autocapitalize="none"
          spellcheck="false"
          maxlength="255"
          required
        />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('users.email')" :error="problems.email">
        <input
          v-bind="bind"
          v-model="wished.email"
          type="email"
          name="email"
          autocomplete="email"
          maxlength="255"
          required
        />
      </FormField>
      <PasswordField
        v-model="wished.password"
        :label="t('users.password')"
        name="password"
        autocomplete="new-password"
        :hint="t('users.passwordRules')"
        :error="problems.password"
      />
      <p class="row small">
        {{ t("users.accepting") }}
        <RouterLink :to="{ name: 'text', params: { topic: 'terms' } }">{{
          t("terms.title")
        }}</RouterLink>
        <RouterLink :to="{ name: 'text', params: { topic: 'privacy' } }">{{
          t("privacy.title")
        }}</RouterLink>
      </p>
      <SendButton :label="t('users.signUp')" :problem="problems['']" :is-sending="isSending" />
      <p v-if="lacksStep">
        <a :href="accountPage()">{{ t("users.finishStep") }}</a>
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
