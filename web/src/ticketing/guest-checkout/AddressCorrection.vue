<script setup lang="ts">
/** Lets the browser that placed a guest order replace a mistyped email address. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { nextTick, ref, useTemplateRef } from "vue";
import type { ApiError } from "@/api/errors";
import { body } from "@/api/request";
import FormField from "@/kit/components/FormField.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { bearer, guestApi } from "@/ticketing/guest-checkout/api";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import SubmitButton from "@/users/SubmitButton.vue";

const { token, email } = defineProps<{ token: string; email: string }>();

const cache = useQueryCache();
const { data: state } = useQuery({
  key: () => ["ticketing", "guest address", token],
  query: () => body(guestApi.GET("/guest-checkout/address", { headers: bearer(token) })),
  staleTime: 0,
});
const newEmail = ref<string>();
const field = useTemplateRef("field");
useFocusFallback(useTemplateRef("container"));

async function open(): Promise<void> {
  newEmail.value = email;
  await nextTick();
  field.value?.focus();
}

async function correct(): Promise<void> {
  const input = { email: newEmail.value ?? "" };
  if (input.email.toLowerCase() !== email) {
    await body(guestApi.PUT("/guest-checkout/address", { headers: bearer(token), body: input }));
    // The tickets have new codes.
    await cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
    showToast(t("guestOrder.correction.done", input));
  }
  newEmail.value = undefined;
}

function mapError({ code, status }: ApiError): FormErrors | undefined {
  if (code === "not-correctable") return { "": t("guestOrder.correction.tooLate") };
  if (status === 400) return { email: t("users.invalidEmail") };
}

const form = useTemplateRef<HTMLFormElement>("form");
const { errors, isSubmitting, submit } = useFormSubmit(form, correct, mapError);
</script>

<template>
  <p v-if="state?.isLinkLocked" class="quiet small">{{ t("guestOrder.locked") }}</p>
  <div v-show="state?.isCorrectable" ref="container" tabindex="-1" class="correction">
    <button v-if="newEmail === undefined" type="button" class="button" @click="open">
      {{ t("guestOrder.correction.open") }}
    </button>
    <form v-else ref="form" class="panel stack" novalidate @submit.prevent="submit">
      <FormField
        v-slot="{ bind }"
        :label="t('users.email')"
        :hint="t('guestOrder.correction.hint')"
        :error="errors.email"
      >
        <input
          ref="field"
          v-bind="bind"
          v-model="newEmail"
          type="email"
          name="email"
          autocomplete="email"
          maxlength="254"
          required
        />
      </FormField>
      <SubmitButton
        :label="t('guestOrder.correction.submit')"
        :problem="errors['']"
        :is-submitting="isSubmitting"
      />
    </form>
  </div>
</template>

<style scoped>
.correction {
  outline: none;
}
</style>
