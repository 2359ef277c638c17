<script setup lang="ts">
/** Confirms an email address with a six-digit code. The slots extend the form for the address. */
import { nextTick, ref, useTemplateRef } from "vue";
import type { ApiError } from "@/api/errors";
import { body } from "@/api/request";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { guestApi, requestGuestCode } from "@/ticketing/guest-checkout/api";
import type { GuestAddress } from "@/ticketing/guest-checkout/storage";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";

const { submitLabel, eventId = undefined } = defineProps<{
  submitLabel: string;
  eventId?: string;
}>();
const address = defineModel<GuestAddress>({ required: true });
const emit = defineEmits<{ confirmed: [] }>();
defineSlots<{ fields?(props: { errors: FormErrors }): unknown; terms?(): unknown }>();

const code = ref("");
const emailField = useTemplateRef("emailField");
const codeField = useTemplateRef("codeField");
const codeForm = useTemplateRef<HTMLFormElement>("codeForm");
// Resending has no fields to validate, so it is a form of its own.
const resendForm = useTemplateRef<HTMLFormElement>("resendForm");

async function requestCode(): Promise<void> {
  address.value = await requestGuestCode(address.value.email, eventId);
  code.value = "";
  confirmation.errors.value = {};
  await nextTick();
  codeField.value?.focus();
}

async function resendCode(): Promise<void> {
  await requestCode();
  showToast(t("guestCheckout.resent"));
}

async function confirm(): Promise<void> {
  const { email, confirmationId = "" } = address.value;
  const input = { confirmationId, code: code.value.replace(/\D/g, "") };
  const { guestToken } = await body(guestApi.POST("/guest-checkout/tokens", { body: input }));
  // The buyer may have chosen another address during the request.
  if (address.value.confirmationId !== confirmationId) return;
  address.value = { email, token: guestToken };
  emit("confirmed");
}

function mapRequestError({ code, field, status }: ApiError): FormErrors | undefined {
  if (code === "guest-checkout-unavailable") return { "": t("guestCheckout.unavailable") };
  if (field === "email") return { email: t("users.invalidEmail") };
  if (field === "eventId" || status === 404) return { "": t("ticketing.notOnSale") };
}

function mapCodeError({ code, status }: ApiError): FormErrors | undefined {
  if (code === "code-expired") return { code: t("guestCheckout.codeExpired") };
  if (status === 400) return { code: t("guestCheckout.wrongCode") };
}

const request = useFormSubmit(
  useTemplateRef<HTMLFormElement>("emailForm"),
  requestCode,
  mapRequestError,
);
const resend = useFormSubmit(resendForm, resendCode, mapRequestError);
const confirmation = useFormSubmit(codeForm, confirm, mapCodeError);

async function changeAddress(): Promise<void> {
  address.value = { email: address.value.email };
  resend.errors.value = {};
  await nextTick();
  emailField.value?.focus();
}
</script>

<template>
  <div v-if="address.confirmationId" class="stack">
    <form ref="codeForm" class="stack" novalidate @submit.prevent="confirmation.submit">
      <FormField
        v-slot="{ bind }"
        :label="t('guestCheckout.code')"
        :hint="t('guestCheckout.codeHint', { email: address.email })"
        :error="confirmation.errors.value.code"
      >
        <input
          ref="codeField"
          v-bind="bind"
          v-model.trim="code"
          name="code"
          class="number code"
          inputmode="numeric"
          autocomplete="one-time-code"
          required
        />
      </FormField>
      <SubmitButton
        :label="submitLabel"
        :problem="confirmation.errors.value['']"
        :is-submitting="confirmation.isSubmitting.value"
      />
    </form>
    <form ref="resendForm" class="stack small" @submit.prevent="resend.submit">
      <p v-if="resend.errors.value['']" class="notice bad" role="alert">
        {{ resend.errors.value[""] }}
      </p>
      <p class="row apart small">
        <button class="button plain" :aria-disabled="resend.isSubmitting.value">
          {{ t("guestCheckout.resend") }}
        </button>
        <button type="button" class="button plain" @click="changeAddress">
          {{ t("guestCheckout.changeEmail") }}
        </button>
      </p>
    </form>
  </div>
  <form v-else ref="emailForm" class="stack" novalidate @submit.prevent="request.submit">
    <slot name="fields" :errors="request.errors.value" />
    <FormField
      v-slot="{ bind }"
      :label="t('users.email')"
      :hint="t('guestCheckout.emailHint')"
      :error="request.errors.value.email"
    >
      <input
        ref="emailField"
        v-bind="bind"
        :value="address.email"
        type="email"
        name="email"
        autocomplete="email"
        maxlength="255"
        required
        @input="address = { email: ($event.target as HTMLInputElement).value }"
      />
    </FormField>
    <slot name="terms" />
    <SubmitButton
      :label="t('guestCheckout.sendCode')"
      :problem="request.errors.value['']"
      :is-submitting="request.isSubmitting.value"
    />
  </form>
</template>

<style scoped>
form {
  overflow-wrap: anywhere;
}

.code {
  font-size: var(--step-1);
  letter-spacing: 0.3em;
}
</style>
