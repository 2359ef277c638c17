<script setup lang="ts">
/** Accepts a transfer as the signed-in user, with the name to print on the ticket. */
import { useQueryCache } from "@pinia/colada";
import { ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import { cacheTickets } from "@/ticketing/tickets/offlineCache";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import { session } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const { token, afterAccept } = defineProps<{ token: string; afterAccept: () => Promise<void> }>();

const cache = useQueryCache();
const attendeeName = ref(session.value?.profile.name ?? "");
const isUnverified = ref(false);
const { errors, isSubmitting, submit } = useFormSubmit(
  useTemplateRef<HTMLFormElement>("form"),
  async () => {
    const acceptance = { token, attendeeName: attendeeName.value };
    await body(ticketing.POST("/transfer-acceptance", { body: acceptance }));
    void cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
    void cacheTickets().catch(() => undefined);
    await afterAccept();
  },
  mapError,
);

function mapError(error: ApiError): FormErrors {
  isUnverified.value = needsVerification(error);
  if (isUnverified.value) return {};
  if (error.field === "attendeeName") return { attendeeName: t("transfers.invalidName") };
  return { "": requestErrorMessage("transfers", error) };
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <FormField
      v-slot="{ bind }"
      :label="t('transfers.name')"
      :hint="t('transfers.account', { email: session?.account.email ?? '' })"
      :error="errors.attendeeName"
    >
      <input
        v-bind="bind"
        v-model.trim="attendeeName"
        name="attendeeName"
        autocomplete="name"
        maxlength="200"
        required
      />
    </FormField>
    <VerifyEmail v-if="isUnverified" @retry="submit" />
    <SubmitButton
      :label="t('transfers.accept')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
</template>
