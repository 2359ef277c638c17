/** Describes the scheduled publication of a draft. */
import type { Event } from "@/events/queries";
import { serverNow } from "@/kit/clock";
import { locale, t, tOr } from "@/kit/language";
import { formatTimeRange, parseUtc } from "@/kit/time";

export type Publication = Pick<
  Event,
  "publishAt" | "publicationFailure" | "publicationHeld" | "timeZone"
>;

/** Returns when a draft is published, on the venue's clock, or why it was not. */
export function publicationText(publication: Publication): string {
  const { publishAt, publicationFailure, publicationHeld, timeZone } = publication;
  if (publicationFailure) {
    const reason = tOr(`publication.reason.${publicationFailure}`, "");
    return t("publication.failed", { reason });
  }
  if (!publishAt) return "";
  if (publicationHeld) return t("publication.held");
  if (parseUtc(publishAt).getTime() <= serverNow()) return t("publication.due");
  const day = parseUtc(publishAt).toLocaleDateString(locale.value, {
    weekday: "short",
    day: "numeric",
    month: "short",
    timeZone: timeZone ?? "UTC",
  });
  return t("publication.at", { day, time: formatTimeRange({ date: publishAt, timeZone }) });
}
