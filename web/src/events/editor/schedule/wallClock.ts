/** Converts between local wall-clock times and UTC. */
import { Temporal } from "temporal-polyfill";

/** A local time. `isSecondOccurrence` selects the later instant when daylight saving repeats it. */
export interface WallTime {
  /** The local date, such as `2026-10-25`. */
  day: string;
  /** The local time of day, such as `02:30`. */
  time: string;
  isSecondOccurrence: boolean;
}

const MINUTES = { smallestUnit: "minute", fractionalSecondDigits: undefined } as const;

function toZoned(
  { day, time, isSecondOccurrence }: WallTime,
  timeZone: string,
): Temporal.ZonedDateTime {
  const disambiguation = isSecondOccurrence ? "later" : "compatible";
  return Temporal.PlainDateTime.from(`${day}T${time}`).toZonedDateTime(timeZone, {
    disambiguation,
  });
}

/** Converts a local time to UTC in the API's format, such as `2026-10-25T00:30:00`. */
export function toUtc(wall: WallTime, timeZone: string): string {
  const utc = toZoned(wall, timeZone).withTimeZone("UTC").toPlainDateTime();
  return utc.toString({ smallestUnit: "second" });
}

/** Converts a UTC timestamp to the local time in a time zone. */
export function toWallTime(utc: string, timeZone: string): WallTime {
  const instant = Temporal.Instant.from(/(Z|[+-]\d\d:\d\d)$/.test(utc) ? utc : `${utc}Z`);
  const zoned = instant.toZonedDateTimeISO(timeZone);
  const wall = {
    day: zoned.toPlainDate().toString(),
    time: zoned.toPlainTime().toString(MINUTES),
    isSecondOccurrence: false,
  };
  const isSecondOccurrence =
    occurrences(wall, timeZone) === "twice" && toUtc(wall, timeZone) < utc.slice(0, 19);
  return { ...wall, isSecondOccurrence };
}

/** Returns how often a local time occurs. Daylight saving changes skip or repeat some times. */
export function occurrences(wall: WallTime, timeZone: string): "once" | "twice" | "never" {
  const plain = Temporal.PlainDateTime.from(`${wall.day}T${wall.time}`);
  const [first, last] = (["earlier", "later"] as const).map((disambiguation) =>
    plain.toZonedDateTime(timeZone, { disambiguation }),
  ) as [Temporal.ZonedDateTime, Temporal.ZonedDateTime];
  if (first.epochMilliseconds === last.epochMilliseconds) return "once";
  return first.toPlainDateTime().equals(plain) ? "twice" : "never";
}

/** Returns the first occurrence of a time of day after `start`, which may be on the next day. */
export function nextOccurrence(
  start: WallTime,
  time: string,
  isSecondOccurrence: boolean,
  timeZone: string,
) {
  const startUtc = toUtc(start, timeZone);
  const sameDay = [isSecondOccurrence, true].map((second) => ({
    day: start.day,
    time,
    isSecondOccurrence: second,
  }));
  const match = sameDay.find((wall) => toUtc(wall, timeZone) > startUtc);
  // A start skipped by daylight saving can move past the end. Keep the same day so validation
  // fails.
  return match ?? { day: addDays(start.day, time > start.time ? 0 : 1), time, isSecondOccurrence };
}

export function addDays(day: string, days: number): string {
  return Temporal.PlainDate.from(day).add({ days }).toString();
}

/** Returns the number of days from `first` to `last`. */
export function daysBetween(first: string, last: string): number {
  return Temporal.PlainDate.from(first).until(last).days;
}
