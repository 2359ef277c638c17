<script setup lang="ts">
/** Accepts a transfer with an account, the emailed link or a code, and with the name to print on the ticket. */
import { useQueryCache } from "@pinia/colada";
import { computed, nextTick, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import type { ApiError } from "@/api/errors";
import FormField from "@/kit/components/FormField.vue";
import { language, t } from "@/kit/language";
import { bearer } from "@/ticketing/guest-checkout/api";
import { useConfirmedAddress } from "@/ticketing/guest-checkout/confirmedAddress";
import { isKind, rememberLink } from "@/ticketing/guest-checkout/deviceOrders";
import EmailConfirmation from "@/ticketing/guest-checkout/EmailConfirmation.vue";
import { toAnswers, type Draft, type Question } from "@/ticketing/questions/answers";
import QuestionFields from "@/ticketing/questions/QuestionFields.vue";
import { requestErrorMessage } from "@/ticketing/requestErrors";
import { cacheTickets } from "@/ticketing/tickets/offlineCache";
import { useFormSubmit, type FormErrors } from "@/users/formSubmit";
import { session } from "@/users/session";
import SubmitButton from "@/users/SubmitButton.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const { token, questions, minimumAge, afterAccept } = defineProps<{
  token: string;
  questions: Question[];
  minimumAge: number;
  afterAccept: () => Promise<void>;
}>();
const emit = defineEmits<{ outdated: [] }>();

const cache = useQueryCache();
const attendeeName = ref(session.value?.profile.name ?? "");
const { address, needsCode, send } = useConfirmedAddress();
const hint = computed(() =>
  session.value ? t("transfers.account", { email: session.value.account.email ?? "" }) : undefined,
);
const isUnverified = ref(false);
const fields = computed(() => questions.map((question) => ({ key: question.label, question })));
const draft = ref<Draft>({ values: {} });
const showsErrors = ref(false);
const form = useTemplateRef<HTMLFormElement>("form");
const { errors, isSubmitting, submit } = useFormSubmit(
  form,
  async () => {
    showsErrors.value = true;
    await nextTick();
    const unanswered = form.value?.querySelector<HTMLElement>(".questions [aria-invalid]");
    if (unanswered) return unanswered.focus();
    const answers = toAnswers(fields.value, draft.value, minimumAge);
    const acceptance = {
      token,
      attendeeName: attendeeName.value,
      language: language.value,
      ...answers,
    };
    const accept = (headers: Record<string, string>) =>
      body(ticketing.POST("/transfer-acceptance", { body: acceptance, headers }));
    // The token in the email proves the address that received it.
    const isEmailed = !session.value && isKind(token, "transfer");
    const transfer = await (isEmailed ? accept(bearer(token)) : send(accept));
    if (!transfer) return;
    if (transfer.linkToken) rememberLink(transfer.linkToken, transfer.eventId);
    void cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
    void cacheTickets().catch(() => undefined);
    await afterAccept();
  },
  mapError,
);

function mapError(error: ApiError): FormErrors {
  isUnverified.value = needsVerification(error);
  if (isUnverified.value) return {};
  if (["answers", "confirmedAge"].includes(error.field)) {
    emit("outdated");
    return { "": t("questions.changed") };
  }
  if (error.field === "attendeeName") return { attendeeName: t("transfers.invalidName") };
  return { "": requestErrorMessage("transfers", error) };
}
</script>

<template>
  <form ref="form" class="stack" novalidate @submit.prevent="submit">
    <FormField
      v-slot="{ bind }"
      :label="t('transfers.name')"
      :hint="hint"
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
    <QuestionFields
      v-model="draft"
      :fields="fields"
      :minimum-age="minimumAge"
      :age-label="t('questions.confirmOwnAge', { age: minimumAge })"
      :shows-errors="showsErrors"
    />
    <VerifyEmail v-if="isUnverified" @retry="submit" />
    <SubmitButton
      v-if="!needsCode"
      :label="t('transfers.accept')"
      :problem="errors['']"
      :is-submitting="isSubmitting"
    />
  </form>
  <EmailConfirmation
    v-if="needsCode"
    v-model="address"
    :submit-label="t('transfers.accept')"
    @confirmed="submit"
  />
</template>
