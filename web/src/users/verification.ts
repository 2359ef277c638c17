/** Requests the email that verifies the signed-in user's address. */
import { useMutation } from "@pinia/colada";
import { body, users } from "@/api/client";
import { ApiError } from "@/api/errors";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { toFormErrors } from "@/users/formSubmit";
import { userId } from "@/users/session";

export function useVerificationEmail() {
  return useMutation({
    mutation: () => {
      const params = { path: { user_id: userId.value } };
      return body(users.POST("/{user_id}/verification", { params }));
    },
    onSuccess: () => showToast(t("users.verificationSent")),
    onError: (error) =>
      showToast(
        (error instanceof ApiError && toFormErrors(error)[""]) || t("problem.generic"),
        "bad",
      ),
  });
}

export function needsVerification(error: unknown): boolean {
  return error instanceof ApiError && error.code === "email-not-verified";
}
