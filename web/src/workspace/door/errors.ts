/** Explains why the server rejected a change to the door or its guests. */
import { ApiError } from "@/api/errors";
import { t, tOr } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { moderationError } from "@/moderation/errors";

export function errorText(error: unknown): string {
  const fallback = rateLimitMessage(error) || t("problem.generic");
  if (!(error instanceof ApiError)) return fallback;
  if (error.status === 0) return t("problem.offlineRetry");
  if (error.code === "event-has-orders") {
    return t(error.field === "reentry" ? "door.reentryPromised" : "door.hasOrders");
  }
  if (error.status === 400) return tOr(`door.invalid.${error.field}`, t("door.invalid.other"));
  return (
    moderationError(error) ||
    tOr(`door.error.${error.code}`, error.status === 403 ? t("problem.forbidden") : fallback)
  );
}
