/** Form submission with per-field errors. The first invalid field receives focus. */
import { nextTick, ref, type Ref } from "vue";
import { ApiError, RESERVED_NAME } from "@/api/errors";
import { language, t } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { moderationError } from "@/moderation/errors";

/** Error messages by field name. The empty name holds the form-level error. */
export type FormErrors = Record<string, string>;

/**
 * Validates and submits a form.
 * @param form The form element. Its field names must match the API's field names.
 * @param send Sends the request once all fields are valid.
 * @param mapError Optionally maps an API error to messages. Its second argument is true if an
 * earlier attempt may have succeeded.
 */
export function useFormSubmit(
  form: Readonly<Ref<HTMLFormElement | null>>,
  send: () => Promise<unknown>,
  mapError: (failure: ApiError, mayHaveSucceeded: boolean) => FormErrors | undefined = () =>
    undefined,
) {
  const errors = ref<FormErrors>({});
  const isSubmitting = ref(false);
  let mayHaveSucceeded = false;

  async function showErrors(newErrors: FormErrors): Promise<void> {
    errors.value = newErrors;
    await nextTick();
    form.value?.querySelector<HTMLElement>("[aria-invalid=true]")?.focus();
  }

  async function submit(): Promise<void> {
    if (!form.value || isSubmitting.value) return;
    const invalid = validateFields(form.value);
    if (Object.keys(invalid).length) return showErrors(invalid);
    isSubmitting.value = true;
    try {
      await send();
      errors.value = {};
      mayHaveSucceeded = false;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      await showErrors(
        mapError(error, mayHaveSucceeded) ?? assignToFields(toFormErrors(error), form.value),
      );
      mayHaveSucceeded ||= error.isOutcomeUnknown;
    } finally {
      isSubmitting.value = false;
    }
  }

  return { errors, isSubmitting, submit };
}

function validateFields(form: HTMLFormElement): FormErrors {
  const fields = [...form.elements].filter((field) => "validity" in field) as HTMLInputElement[];
  const invalid = fields.filter((field) => field.name && !field.validity.valid);
  return Object.fromEntries(invalid.map((field) => [field.name, validationMessage(field)]));
}

function validationMessage({ validity }: HTMLInputElement): string {
  if (validity.valueMissing) return t("users.required");
  return t(validity.typeMismatch ? "users.invalidEmail" : "users.invalidValue");
}

/** Converts an API error to messages for the user. */
export function toFormErrors(error: ApiError): FormErrors {
  const { status, message, field, code } = error;
  const restriction = moderationError(error);
  if (restriction) return { "": restriction };
  if (code === "link-locked") return { "": t("guestOrder.locked") };
  if (status === 429) return { "": rateLimitMessage(error) };
  const name = field.split(".").at(-1) ?? "";
  if (code === RESERVED_NAME) return { [name]: t("users.reservedName") };
  // The API's validation messages exist only in English.
  const showServerMessage = message && language.value === "en";
  if (status === 400)
    return {
      [name]: showServerMessage ? message.replace(`${field}: `, "") : t("users.invalidValue"),
    };
  if (status === 0) return { "": t("problem.offlineRetry") };
  return { "": t(status === 503 ? "problem.busy" : "problem.generic") };
}

/** Turns errors for fields that the form does not have into a form-level error. */
function assignToFields(errors: FormErrors, form: HTMLFormElement | null): FormErrors {
  const entries = Object.entries(errors);
  return Object.fromEntries(
    entries.map(([name, message]) => [name && form?.elements.namedItem(name) ? name : "", message]),
  );
}
