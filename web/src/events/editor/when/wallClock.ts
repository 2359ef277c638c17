/** Times as the clock on a place's wall shows them, and the instants that they are. */
import { Temporal } from "temporal-polyfill";

/** A time that a wall shows; `isSecond` where it does so twice and the later one is meant. */
export interface WallTime {
  /** `2026-10-25` */
  day: string;
  /** `02:30` */
  time: string;
  isSecond: boolean;
}

const MINUTES = { smallestUnit: "minute", fractionalSecondDigits: undefined } as const;

function zoned({ day, time, isSecond }: WallTime, timeZone: string): Temporal.ZonedDateTime {
  const disambiguation = isSecond ? "later" : "compatible";
  return Temporal.PlainDateTime.from(`${day}T${time}`).toZonedDateTime(timeZone, {
    disambiguation,
  });
}

/** Returns an instant in UTC, as services write it: `2026-10-25T00:30:00`. */
export function instantOf(wall: WallTime, timeZone: string): string {
  const utc = zoned(wall, timeZone).withTimeZone("UTC").toPlainDateTime();
  return utc.toString({ smallestUnit: "second" });
}

/** Returns what the wall shows at an instant in UTC. */
export function wallTimeOf(utc: string, timeZone: string): WallTime {
  const instant = Temporal.Instant.from(/(Z|[+-]\d\d:\d\d)$/.test(utc) ? utc : `${utc}Z`);
  const there = instant.toZonedDateTimeISO(timeZone);
  const wall = {
    day: there.toPlainDate().toString(),
    time: there.toPlainTime().toString(MINUTES),
    isSecond: false,
  };
  const isSecond =
    shows(wall, timeZone) === "twice" && instantOf(wall, timeZone) < utc.slice(0, 19);
  return { ...wall, isSecond };
}

/** Returns how often a wall shows a time: where clocks change, some come twice and some never. */
export function shows(wall: WallTime, timeZone: string): "once" | "twice" | "never" {
  const plain = Temporal.PlainDateTime.from(`${wall.day}T${wall.time}`);
  const [first, last] = (["earlier", "later"] as const).map((disambiguation) =>
    plain.toZonedDateTime(timeZone, { disambiguation }),
  ) as [Temporal.ZonedDateTime, Temporal.ZonedDateTime];
  if (first.epochMilliseconds === last.epochMilliseconds) return "once";
  return first.toPlainDateTime().equals(plain) ? "twice" : "never";
}

/** Returns when the wall next shows a time after something began: a night may end after midnight. */
export function nextAfter(begin: WallTime, time: string, isSecond: boolean, timeZone: string) {
  const start = instantOf(begin, timeZone);
  const sameDay = [isSecond, true].map((second) => ({ day: begin.day, time, isSecond: second }));
  const found = sameDay.find((wall) => instantOf(wall, timeZone) > start);
  // A begin that the clocks skip can overtake its end: that is a mistake, not a whole day.
  return found ?? { day: daysLater(begin.day, time > begin.time ? 0 : 1), time, isSecond };
}

export function daysLater(day: string, days: number): string {
  return Temporal.PlainDate.from(day).add({ days }).toString();
}

/** Returns how many days lie between two days. */
export function daysBetween(first: string, last: string): number {
  return Temporal.PlainDate.from(first).until(last).days;
}
