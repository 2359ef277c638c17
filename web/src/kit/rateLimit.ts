/** Tells the user that a rate limit applies, and for how long. */
import { ApiError, NETWORK_LIMIT } from "@/api/errors";
import { t } from "@/kit/language";

/** Returns the message for a 429, or an empty string for any other error. */
export function rateLimitMessage(error: unknown): string {
  if (!(error instanceof ApiError) || error.status !== 429) return "";
  if (error.code === NETWORK_LIMIT) return t("problem.networkLimit");
  const seconds = error.retryAfter;
  if (!seconds) return t("problem.busy");
  const minutes = seconds < 90 ? 0 : Math.ceil(seconds / 60);
  return t("users.tooManyAttempts", { minutes, seconds });
}
