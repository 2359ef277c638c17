/** Requests the email that verifies the signed-in user's address. */
import { useMutation } from "@pinia/colada";
import { body, users } from "@/api/client";
import { Failure } from "@/api/failure";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { toldOf } from "@/users/sending";
import { userId } from "@/users/session";

export function useVerificationEmail() {
  return useMutation({
    mutation: () => {
      const params = { path: { user_id: userId.value } };
      return body(users.POST("/{user_id}/verification", { params }));
    },
    onSuccess: () => tell(t("users.mailSent")),
    onError: (error) =>
      tell((error instanceof Failure && toldOf(error)[""]) || t("problem.other"), "bad"),
  });
}

export function needsVerification(error: unknown): boolean {
  return error instanceof Failure && error.code === "email-not-verified";
}
