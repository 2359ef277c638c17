/** Explains why the server rejected a change to the selling tools. */
import { ApiError } from "@/api/errors";
import { t, tOr } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { moderationError } from "@/moderation/errors";

export function errorText(error: unknown): string {
  const fallback = rateLimitMessage(error) || t("problem.generic");
  if (!(error instanceof ApiError)) return fallback;
  if (error.status === 0) return t("problem.offlineRetry");
  if (error.status === 400) return tOr(`selling.invalid.${error.field}`, t("door.invalid.other"));
  if (error.status === 404) return t("selling.error.not-found");
  if (error.status === 409 && error.field === "eventId") return t("door.error.guests-closed");
  // Both an event's capacity and a guest reservation can be too low, for different reasons.
  if (error.code === "below-taken") return tOr(`selling.belowTaken.${error.field}`, fallback);
  return (
    moderationError(error) ||
    tOr(`selling.error.${error.code}`, error.status === 403 ? t("problem.forbidden") : fallback)
  );
}
