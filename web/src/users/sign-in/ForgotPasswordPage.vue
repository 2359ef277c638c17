<script setup lang="ts">
/** Requests a password reset link. The response does not reveal whether the account exists. */
import { ref, useTemplateRef } from "vue";
import { body, users } from "@/api/client";
import FormField from "@/kit/components/FormField.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { useFormSubmit } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";

const email = ref("");
const sentTo = ref("");

const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    await body(users.POST("/password/forgotten", { body: { email: email.value } }));
    sentTo.value = email.value;
  },
);
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('users.forgotPassword')" />
    <form ref="form" class="panel stack" novalidate @submit.prevent="submit">
      <FormField
        v-slot="{ bind }"
        :label="t('users.email')"
        :hint="t('users.forgotPasswordHint')"
        :error="errors.email"
      >
        <input
          v-bind="bind"
          v-model="email"
          type="email"
          name="email"
          autocomplete="email"
          maxlength="255"
          required
        />
      </FormField>
      <SubmitButton
        :label="t('users.sendLink')"
        :problem="errors['']"
        :is-submitting="isSubmitting"
      />
      <p role="status">
        <span v-if="sentTo" class="notice good sent">{{
          t("users.linkSent", { email: sentTo })
        }}</span>
      </p>
    </form>
    <p>
      <RouterLink :to="{ name: 'signIn', query: $route.query }">{{
        t("users.backToSignIn")
      }}</RouterLink>
    </p>
  </div>
</template>

<style scoped>
.sent {
  display: block;
}
</style>
