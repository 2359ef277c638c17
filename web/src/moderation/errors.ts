/** Messages for requests that fail because of a measure, a decision or a missing verification. */
import { ApiError } from "@/api/errors";
import { t, tOr, type Key } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { showToast } from "@/kit/toasts";

/** Returns the message for a moderation error, or an empty string for any other error. */
export function moderationError(error: unknown): string {
  return error instanceof ApiError && error.code ? tOr(`moderation.error.${error.code}`, "") : "";
}

/** Shows why a change failed: a moderation error, a rate limit, or else the fallback. */
export function showSaveError(error: unknown, fallback: Key = "problem.notSaved"): void {
  // A caller's own text for a daily limit names the limit, so it takes precedence.
  const isDailyLimit = error instanceof ApiError && error.code === "daily-limit";
  const limit = isDailyLimit ? "" : rateLimitMessage(error);
  showToast(moderationError(error) || limit || t(fallback), "bad");
}
