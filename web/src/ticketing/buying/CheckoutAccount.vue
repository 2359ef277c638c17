<script setup lang="ts">
/** Lets a visitor create an account or sign in without leaving the checkout. */
import { ref } from "vue";
import { t } from "@/kit/language";
import QuickSignUpForm from "@/users/sign-in/QuickSignUpForm.vue";
import SignInForm from "@/users/sign-in/SignInForm.vue";

const { submitLabel, afterSignIn } = defineProps<{
  submitLabel: string;
  afterSignIn: () => unknown;
}>();

const hasAccount = ref(false);
const email = ref("");
</script>

<template>
  <section class="panel stack" aria-labelledby="checkout-account">
    <h2 id="checkout-account">{{ t("checkout.details") }}</h2>
    <p class="row small">
      <button type="button" class="button" :aria-pressed="!hasAccount" @click="hasAccount = false">
        {{ t("checkout.newAccount") }}
      </button>
      <button type="button" class="button" :aria-pressed="hasAccount" @click="hasAccount = true">
        {{ t("signIn") }}
      </button>
    </p>
    <SignInForm
      v-if="hasAccount"
      v-model:username="email"
      :submit-label="submitLabel"
      :after-sign-in="afterSignIn"
    />
    <QuickSignUpForm
      v-else
      v-model:email="email"
      :submit-label="submitLabel"
      :after-sign-in="afterSignIn"
    />
  </section>
</template>

<style scoped>
.row .button {
  flex: 1;
}

:deep([type="submit"]) {
  inline-size: 100%;
}
</style>
