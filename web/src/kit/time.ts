/**
 * Formats dates and times.
 *
 * Event times are shown in the venue's time zone, wherever the user is. An event that starts after
 * midnight is listed under the previous day, its night-of date.
 */
import { serverNow } from "@/kit/clock";
import { locale } from "@/kit/language";

/**
 * An event's times from the API. `date` and `endDate` are in UTC, and `nightOf` is a local date.
 */
export interface EventTimes {
  date?: string | null;
  endDate?: string | null;
  nightOf?: string | null;
  timeZone?: string | null;
}

const MINUTE = 60_000;
const UNITS = [
  ["day", 1_440],
  ["hour", 60],
  ["minute", 1],
] as const;

const formatters = new Map<string, Intl.DateTimeFormat>();

/** Returns a cached date formatter. Creating one costs more than rendering an event card. */
function getFormatter(
  options: Intl.DateTimeFormatOptions,
  formatLocale = locale.value,
): Intl.DateTimeFormat {
  const key = formatLocale + JSON.stringify(options);
  const formatter = formatters.get(key) ?? new Intl.DateTimeFormat(formatLocale, options);
  formatters.set(key, formatter);
  return formatter;
}

/** Parses an API timestamp. A timestamp without an offset is treated as UTC. */
export function parseUtc(text: string): Date {
  return new Date(/(Z|[+-]\d\d:\d\d)$/.test(text) ? text : `${text}Z`);
}

/** Formats an event's night-of date, such as `Fri, 23 Oct`. The current year is omitted. */
export function formatDay(event: EventTimes, style: "short" | "long" = "short"): string {
  const text = event.nightOf ?? event.date?.slice(0, 10);
  if (!text) return "";
  const midnight = new Date(`${text}T00:00:00Z`);
  const isThisYear = midnight.getUTCFullYear() === new Date(serverNow()).getFullYear();
  return getFormatter({
    weekday: style,
    day: "numeric",
    month: style,
    year: isThisYear ? undefined : "numeric",
    timeZone: "UTC",
  }).format(midnight);
}

/**
 * Formats an event's start and end in the venue's time zone, such as `22:00 – 05:00 CET`.
 *
 * The zone is shown only if its clock differs from the viewer's. Both times then show their zone if
 * daylight saving changes between them. A start after midnight includes the weekday. The end
 * includes its date if the event lasts 18 hours or more.
 */
export function formatTimeRange(event: EventTimes): string {
  if (!event.date) return "";
  const timeZone = event.timeZone ?? "UTC";
  const start = parseUtc(event.date);
  const clock = (time: Date, options?: Intl.DateTimeFormatOptions) =>
    getFormatter({ ...options, hour: "2-digit", minute: "2-digit", timeZone }).format(time);
  const date = Number(getFormatter({ day: "numeric", timeZone }, "en").format(start));
  const isAfterMidnight = event.nightOf && date !== Number(event.nightOf.slice(-2));
  const from = clock(start, isAfterMidnight ? { weekday: "short" } : {});
  const zone = zoneSuffix(start, timeZone);
  if (!event.endDate) return `${from}${zone}`;
  const end = parseUtc(event.endDate);
  const isLong = end.getTime() - start.getTime() >= 18 * 60 * MINUTE;
  const until = clock(end, isLong ? { weekday: "short", day: "numeric", month: "short" } : {});
  const endZone = zoneSuffix(end, timeZone);
  return `${from}${endZone === zone ? "" : zone} – ${until}${endZone}`;
}

/** Formats the time of day in the user's time zone, such as `21:30`. */
export function formatTime(text: string): string {
  return getFormatter({ timeStyle: "short" }).format(parseUtc(text));
}

/** Formats a timestamp in the user's time zone. */
export function formatDateTime(text: string): string {
  return getFormatter({ dateStyle: "medium", timeStyle: "short" }).format(parseUtc(text));
}

/** Formats a timestamp in the venue's time zone, which it names if the viewer's clock differs. */
export function formatVenueDateTime(text: string, timeZone: string | null | undefined): string {
  if (!timeZone) return formatDateTime(text);
  const time = parseUtc(text);
  const formatter = getFormatter({ dateStyle: "medium", timeStyle: "short", timeZone });
  return `${formatter.format(time)}${zoneSuffix(time, timeZone)}`;
}

/** Formats a relative time such as `5 minutes ago`, or the date if it is over a week from now. */
export function formatRelativeTime(text: string, now = serverNow()): string {
  const minutes = Math.round((parseUtc(text).getTime() - now) / MINUTE);
  if (Math.abs(minutes) > 7 * 1_440) {
    return getFormatter({ dateStyle: "medium" }).format(parseUtc(text));
  }
  const [unit, length] = UNITS.find(([, size]) => Math.abs(minutes) >= size) ?? ["minute", 1];
  const formatter = new Intl.RelativeTimeFormat(locale.value, { numeric: "auto" });
  const count = unit === "day" ? -daysAgo(parseUtc(text), now) : Math.trunc(minutes / length);
  return formatter.format(count, unit);
}

/** Returns the number of calendar days since a time, in the user's time zone. Yesterday is 1. */
export function daysAgo(time: Date, now = serverNow()): number {
  const midnight = (date: Date | number) => new Date(date).setHours(0, 0, 0, 0);
  // Round, because a day with a daylight saving change has 23 or 25 hours.
  return Math.round((midnight(now) - midnight(time)) / (1_440 * MINUTE));
}

/** Returns the device's IANA time zone, such as `Europe/Rome`, or `UTC` if it has no valid one. */
export function deviceTimeZone(): string {
  // Devices also report `undefined`, `Etc/Unknown` and offsets such as `+01:00`.
  const { timeZone = "" } = Intl.DateTimeFormat().resolvedOptions();
  return /^[A-Z]\w+\/(?!Unknown)/.test(timeZone) ? timeZone : "UTC";
}

/** Returns a space and the zone's name, or nothing if the viewer has the same UTC offset. */
function zoneSuffix(time: Date, timeZone: string): string {
  const offset = zoneName(time, { timeZone, timeZoneName: "longOffset" });
  if (offset === zoneName(time, { timeZoneName: "longOffset" })) return "";
  return ` ${zoneName(time, { timeZone, timeZoneName: "short" })}`;
}

function zoneName(time: Date, options: Intl.DateTimeFormatOptions): string {
  const parts = getFormatter(options).formatToParts(time);
  return parts.find((part) => part.type === "timeZoneName")?.value ?? "";
}
