/** Converts door times between the API and the venue's time zone. */
import { toUtc, toWallTime } from "@/events/editor/schedule/wallClock";
import { locale } from "@/kit/language";
import { parseUtc } from "@/kit/time";

/** Returns the value of a `datetime-local` input for a timestamp, or "" without one. */
export function toInput(timestamp: string | null | undefined, timeZone: string): string {
  if (!timestamp) return "";
  const { day, time } = toWallTime(timestamp, timeZone);
  return `${day}T${time}`;
}

/**
 * Returns the timestamp for the value of a `datetime-local` input.
 *
 * An unchanged input returns `stored`, because daylight saving makes one hour a year ambiguous.
 */
export function fromInput(
  value: string,
  timeZone: string,
  stored?: string | null,
): string | undefined {
  if (!value) return undefined;
  if (stored && value === toInput(stored, timeZone)) return stored;
  const [day = "", time = ""] = value.split("T");
  return `${toUtc({ day, time, isSecondOccurrence: false }, timeZone)}Z`;
}

/** Formats a weekday and time at the venue, such as `Sat 23:30`. */
export function formatVenueTime(timestamp: string, timeZone: string): string {
  const options = { weekday: "short", hour: "2-digit", minute: "2-digit", timeZone } as const;
  return parseUtc(timestamp).toLocaleString(locale.value, options);
}
