/** Messages for requests that fail because of a measure, a decision or a missing verification. */
import { ApiError } from "@/api/errors";
import { t, tOr, type Key } from "@/kit/language";
import { showToast } from "@/kit/toasts";

/** Returns the message for a moderation error, or an empty string for any other error. */
export function moderationError(error: unknown): string {
  return error instanceof ApiError && error.code ? tOr(`moderation.error.${error.code}`, "") : "";
}

/** Shows why a change failed: the moderation error if there is one, or else the fallback. */
export function showSaveError(error: unknown, fallback: Key = "problem.notSaved"): void {
  showToast(moderationError(error) || t(fallback), "bad");
}
