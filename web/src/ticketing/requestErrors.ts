/** Messages for failed waiting list, resale and transfer requests. */
import { ApiError } from "@/api/errors";
import { t, tOr } from "@/kit/language";
import { toFormErrors } from "@/users/formSubmit";

/** Returns the feature's message for the error's code, or else a general message. */
export function requestErrorMessage(
  feature: "waitingList" | "resale" | "transfers",
  error: unknown,
): string {
  if (!(error instanceof ApiError)) return t("problem.generic");
  if (error.status === 401) return t("problem.sessionExpired");
  const code = error.status === 404 ? "not-found" : error.code;
  return tOr(`${feature}.error.${code}`, toFormErrors(error)[""] ?? t("users.invalidValue"));
}
