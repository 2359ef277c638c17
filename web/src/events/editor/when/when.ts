/** When an event is, as it is typed. */
import {
  daysBetween,
  daysLater,
  instantOf,
  nextAfter,
  wallTimeOf,
} from "@/events/editor/when/wallClock";
import type { WallTime } from "@/events/editor/when/wallClock";
import type { Event } from "@/events/queries";

export interface When {
  day: string;
  begin: string;
  isSecondBegin: boolean;
  end: string;
  isSecondEnd: boolean;
  /** Only where it ends later than by the next time that the clock shows `end`. */
  endDay: string;
  timeZone: string;
}

const MAX_LENGTH_MS = 14 * 86_400_000;
const MORNING = "06:00";

/** Returns the fields of an event's time. */
export function whenOf({ date, endDate, timeZone }: Partial<Event>, ownZone: string): When {
  const zone = timeZone ?? (date ? "UTC" : ownZone);
  const begin = date ? wallTimeOf(date, zone) : null;
  const end = endDate ? wallTimeOf(endDate, zone) : null;
  const next = begin && end && nextAfter(begin, end.time, end.isSecond, zone);
  return {
    day: begin?.day ?? "",
    begin: begin?.time ?? "",
    isSecondBegin: begin?.isSecond ?? false,
    end: end?.time ?? "",
    isSecondEnd: end?.isSecond ?? false,
    endDay: end && next?.day !== end.day ? end.day : "",
    timeZone: zone,
  };
}

/** Returns when it begins, `null` until there is both a day and a time. */
export function beginOf({ day, begin, isSecondBegin }: When): WallTime | null {
  return day && begin ? { day, time: begin, isSecond: isSecondBegin } : null;
}

/** Returns when it ends, by default in the morning. Returns `null` while there is no start. */
export function endOf(when: When): WallTime | null {
  const begin = beginOf(when);
  if (!begin) return null;
  const isAfterHours = when.begin > "02:00" && when.begin <= MORNING;
  const time = when.end || (isAfterHours ? "12:00" : MORNING);
  if (when.endDay && when.end) return { day: when.endDay, time, isSecond: when.isSecondEnd };
  return nextAfter(begin, time, when.isSecondEnd, when.timeZone);
}

/** Returns the instants as services take them. */
export function instants(when: When): { date: string | null; endDate: string | null } {
  const [begin, end] = [beginOf(when), endOf(when)];
  return {
    date: begin && instantOf(begin, when.timeZone),
    endDate: end && instantOf(end, when.timeZone),
  };
}

/** Returns the day on which the night of an event began: small hours are still yesterday's. */
export function nightOf({ day, begin }: When): string {
  return day && begin && begin < MORNING ? daysLater(day, -1) : day;
}

/** Returns what keeps a time from being saved. */
export function whenProblem(when: When): "half" | "year" | "end" | undefined {
  const begin = beginOf(when);
  if (!begin) return when.day || when.begin || when.end ? "half" : undefined;
  if (when.day < "2000" || when.day > "2999") return "year";
  const { date, endDate } = instants(when);
  if (!date || !endDate) return undefined;
  const length = Date.parse(`${endDate}Z`) - Date.parse(`${date}Z`);
  return length > 0 && length <= MAX_LENGTH_MS ? undefined : "end";
}

/** Returns the same time on the next such weekday that is still to come. */
export function weeksLater(when: When, today: string): When {
  if (!when.day) return when;
  const weeks = Math.max(1, Math.floor(daysBetween(when.day, today) / 7) + 1);
  const later = (day: string) => day && daysLater(day, 7 * weeks);
  return { ...when, day: later(when.day), endDay: later(when.endDay) };
}

/** Returns a time zone's name as people read it: `America/New York`. */
export function zoneLabel(timeZone: string): string {
  return timeZone.replaceAll("_", " ");
}
