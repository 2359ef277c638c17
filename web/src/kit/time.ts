/**
 * Moments as people read them.
 *
 * What happens at a place is told by the clock on its wall, wherever the reader is. A night belongs
 * to the day on which it began.
 */
import { nextTask } from "@/kit/frames";
import { locale } from "@/kit/language";

/** When something happens at a place, as services tell it; `date` is in UTC, `nightOf` a day. */
export interface Night {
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

const formats = new Map<string, Intl.DateTimeFormat>();

/** Returns a format; making one takes longer than the rest of a card in a list. */
function format(
  options: Intl.DateTimeFormatOptions,
  writtenAs = locale.value,
): Intl.DateTimeFormat {
  const key = writtenAs + JSON.stringify(options);
  const found = formats.get(key) ?? new Intl.DateTimeFormat(writtenAs, options);
  formats.set(key, found);
  return found;
}

/**
 * Has the browser load its data of locales and zones, each in a task of its own.
 *
 * The first formats of a page take a phone 80 ms, which would be added to the making of a list.
 */
export async function loadLocale(): Promise<void> {
  await nextTask();
  Intl.DateTimeFormat.supportedLocalesOf(locale.value);
  await nextTask();
  day({ date: new Date().toISOString() });
  await nextTask();
}

/** Returns a moment of a service, which is in UTC whether or not it says so. */
export function instant(text: string): Date {
  return new Date(/(Z|[+-]\d\d:\d\d)$/.test(text) ? text : `${text}Z`);
}

/** Returns the day of a night: `Fri, 23 Oct`, with the year if it is not this one. */
export function day(night: Night, style: "short" | "long" = "short"): string {
  const text = night.nightOf ?? night.date?.slice(0, 10);
  if (!text) return "";
  const midnight = new Date(`${text}T00:00:00Z`);
  const isThisYear = midnight.getUTCFullYear() === new Date().getFullYear();
  return format({
    weekday: style,
    day: "numeric",
    month: style,
    year: isThisYear ? undefined : "numeric",
    timeZone: "UTC",
  }).format(midnight);
}

/**
 * Returns when a night begins and ends on the place's wall: `22:00 – 05:00 CET`.
 *
 * Both ends have their zone where clocks change between them. A begin after midnight has its
 * weekday, an end after a day or more its date.
 */
export function hours(night: Night): string {
  if (!night.date) return "";
  const timeZone = night.timeZone ?? "UTC";
  const begin = instant(night.date);
  const clock = (at: Date, more?: Intl.DateTimeFormatOptions) =>
    format({ ...more, hour: "2-digit", minute: "2-digit", timeZone }).format(at);
  const date = Number(format({ day: "numeric", timeZone }, "en").format(begin));
  const isAfterMidnight = night.nightOf && date !== Number(night.nightOf.slice(-2));
  const from = clock(begin, isAfterMidnight ? { weekday: "short" } : {});
  const zone = zoneName(begin, timeZone);
  if (!night.endDate) return `${from} ${zone}`;
  const end = instant(night.endDate);
  const isLong = end.getTime() - begin.getTime() >= 1_440 * MINUTE;
  const until = clock(end, isLong ? { weekday: "short", day: "numeric", month: "short" } : {});
  const endZone = zoneName(end, timeZone);
  return `${from}${endZone === zone ? "" : ` ${zone}`} – ${until} ${endZone}`;
}

/** Returns the time of day by the reader's own clock: `21:30`. */
export function timeOf(text: string): string {
  return format({ timeStyle: "short" }).format(instant(text));
}

/** Returns a moment by the reader's own clock, which is named: a place's may stand beside it. */
export function moment(text: string, withDay = true): string {
  const at = instant(text);
  const shown = format({ dateStyle: withDay ? "medium" : undefined, timeStyle: "short" });
  return `${shown.format(at)} ${zoneName(at)}`;
}

/** Returns how long ago something was: `5 minutes ago`; after a week, its day. */
export function ago(text: string, now = Date.now()): string {
  const minutes = Math.round((instant(text).getTime() - now) / MINUTE);
  if (Math.abs(minutes) > 7 * 1_440) {
    return format({ dateStyle: "medium" }).format(instant(text));
  }
  const [unit, length] = UNITS.find(([, size]) => Math.abs(minutes) >= size) ?? ["minute", 1];
  const words = new Intl.RelativeTimeFormat(locale.value, { numeric: "auto" });
  const count = unit === "day" ? -daysAgo(instant(text), now) : Math.trunc(minutes / length);
  return words.format(count, unit);
}

/** Returns how many of the reader's midnights have passed since a moment: 1 for yesterday. */
export function daysAgo(at: Date, now = Date.now()): number {
  const midnight = (of: Date | number) => new Date(of).setHours(0, 0, 0, 0);
  // Where clocks change, a day has an hour more or less.
  return Math.round((midnight(now) - midnight(at)) / (1_440 * MINUTE));
}

/** Returns the time zone of the reader's device: `Europe/Rome`. */
export function ownZone(): string {
  return Intl.DateTimeFormat().resolvedOptions().timeZone;
}

function zoneName(at: Date, timeZone?: string): string {
  const parts = format({ timeZone, timeZoneName: "short" }).formatToParts(at);
  return parts.find((part) => part.type === "timeZoneName")?.value ?? "";
}
