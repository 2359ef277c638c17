<script setup lang="ts">
/** Asks a visitor for a name and an email address, or lets them create an account or sign in. */
import { computed, useTemplateRef, watch } from "vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import EmailConfirmation from "@/ticketing/guest-checkout/EmailConfirmation.vue";
import { useSendsEmail } from "@/ticketing/guest-checkout/status";
import type { GuestAddress } from "@/ticketing/guest-checkout/storage";
import { useFormSubmit } from "@/users/formSubmit";
import QuickSignUpForm from "@/users/sign-in/QuickSignUpForm.vue";
import SignInForm from "@/users/sign-in/SignInForm.vue";

const LABELS = {
  guest: "guestCheckout.guest",
  signIn: "signIn",
  signUp: "checkout.newAccount",
} as const;
export type Mode = keyof typeof LABELS;

const { eventId, guestFormId, submitLabel, emailError, needsEmail, proceed } = defineProps<{
  eventId: string;
  /** The checkout's main button submits the guest's form by this ID. */
  guestFormId: string;
  submitLabel: string;
  emailError: string;
  needsEmail: boolean;
  /** Called with a guest's details, and after a sign-in, a registration or a confirmation code. */
  proceed: () => Promise<void>;
}>();
const mode = defineModel<Mode>("mode", { required: true });
const name = defineModel<string>("name", { required: true });
const address = defineModel<GuestAddress>("address", { required: true });

const allowsGuests = useSendsEmail();
const otherModes = computed(() =>
  (Object.keys(LABELS) as Mode[]).filter(
    (option) => option !== mode.value && (option !== "guest" || allowsGuests.value),
  ),
);
const email = computed({
  get: () => address.value.email,
  set: (value) => (address.value = { email: value }),
});
const { errors, submit } = useFormSubmit(useTemplateRef<HTMLFormElement>("guestForm"), proceed);
const section = useTemplateRef("section");

watch(
  allowsGuests,
  (isAllowed) => !isAllowed && mode.value === "guest" && (mode.value = "signUp"),
  {
    immediate: true,
  },
);
// Each of these changes replaces the focused control, or needs the buyer's attention.
watch(
  [mode, () => Boolean(address.value.confirmationId), () => emailError],
  () => {
    const invalid = section.value?.querySelector<HTMLElement>("[aria-invalid]");
    (invalid ?? section.value?.querySelector("input"))?.focus();
  },
  { flush: "post" },
);
</script>

<template>
  <section ref="section" class="panel stack" aria-labelledby="checkout-account">
    <h2 id="checkout-account" :class="{ unseen: mode === 'guest' }">{{ t("checkout.details") }}</h2>
    <template v-if="mode === 'guest' && address.confirmationId">
      <p>{{ t("guestCheckout.codeNeeded") }}</p>
      <EmailConfirmation
        v-model="address"
        :event-id="eventId"
        :submit-label="submitLabel"
        @confirmed="proceed"
      />
    </template>
    <form
      v-else-if="mode === 'guest'"
      :id="guestFormId"
      ref="guestForm"
      class="stack"
      novalidate
      @submit.prevent="submit"
    >
      <FormField v-slot="{ bind }" :label="t('users.fullName')" :error="errors.name">
        <input
          v-bind="bind"
          v-model.trim="name"
          name="name"
          autocomplete="name"
          maxlength="200"
          pattern=".*\S.*"
          required
        />
      </FormField>
      <FormField
        v-if="needsEmail"
        v-slot="{ bind }"
        :label="t('users.email')"
        :hint="t('guestCheckout.ticketsHint')"
        :error="errors.email || emailError"
      >
        <input
          v-bind="bind"
          v-model="email"
          type="email"
          name="email"
          autocomplete="email"
          maxlength="254"
          required
        />
      </FormField>
    </form>
    <SignInForm
      v-else-if="mode === 'signIn'"
      v-model:username="email"
      :submit-label="submitLabel"
      :after-sign-in="proceed"
    />
    <QuickSignUpForm
      v-else
      v-model:email="email"
      :submit-label="submitLabel"
      :after-sign-in="proceed"
    />
    <p class="row small modes">
      <button
        v-for="option in otherModes"
        :key="option"
        type="button"
        class="button"
        @click="mode = option"
      >
        {{ t(LABELS[option]) }}
      </button>
    </p>
  </section>
</template>

<style scoped>
.modes .button {
  flex: auto;
}

:deep([type="submit"]) {
  inline-size: 100%;
}
</style>
