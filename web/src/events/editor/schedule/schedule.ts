/** The form model for an event's start, end and time zone. */
import {
  daysBetween,
  addDays,
  toUtc,
  nextOccurrence,
  toWallTime,
} from "@/events/editor/schedule/wallClock";
import type { WallTime } from "@/events/editor/schedule/wallClock";
import type { Event } from "@/events/queries";

export interface Schedule {
  day: string;
  start: string;
  isSecondStart: boolean;
  end: string;
  isSecondEnd: boolean;
  /**
   * The end date of a multi-day event. If empty, the event ends at the next occurrence of `end`.
   */
  endDay: string;
  timeZone: string;
}

const MAX_DURATION_MS = 14 * 86_400_000;
const MORNING = "06:00";

/** Converts an event's UTC start and end to local form values. */
export function toSchedule(
  { date, endDate, timeZone }: Partial<Event>,
  defaultZone: string,
): Schedule {
  const zone = timeZone ?? (date ? "UTC" : defaultZone);
  const start = date ? toWallTime(date, zone) : null;
  const end = endDate ? toWallTime(endDate, zone) : null;
  const next = start && end && nextOccurrence(start, end.time, end.isSecondOccurrence, zone);
  return {
    day: start?.day ?? "",
    start: start?.time ?? "",
    isSecondStart: start?.isSecondOccurrence ?? false,
    end: end?.time ?? "",
    isSecondEnd: end?.isSecondOccurrence ?? false,
    endDay: end && next?.day !== end.day ? end.day : "",
    timeZone: zone,
  };
}

/** Returns the event's local start, or `null` unless both the date and the time are set. */
export function startOf({ day, start, isSecondStart }: Schedule): WallTime | null {
  return day && start ? { day, time: start, isSecondOccurrence: isSecondStart } : null;
}

/**
 * Returns the event's local end, or `null` without a start. The default is 06:00, or noon for an
 * after-hours event.
 */
export function endOf(when: Schedule): WallTime | null {
  const start = startOf(when);
  if (!start) return null;
  const isAfterHours = when.start > "02:00" && when.start <= MORNING;
  const time = when.end || (isAfterHours ? "12:00" : MORNING);
  if (when.endDay && when.end)
    return { day: when.endDay, time, isSecondOccurrence: when.isSecondEnd };
  return nextOccurrence(start, time, when.isSecondEnd, when.timeZone);
}

/** Returns the event's start and end in UTC, as the API expects them. */
export function toUtcRange(when: Schedule): { date: string | null; endDate: string | null } {
  const start = startOf(when);
  const end = endOf(when);
  return {
    date: start && toUtc(start, when.timeZone),
    endDate: end && toUtc(end, when.timeZone),
  };
}

/** Returns the night-of date: an event that starts before 06:00 belongs to the previous day. */
export function nightOf({ day, start }: Schedule): string {
  return day && start && start < MORNING ? addDays(day, -1) : day;
}

/** Returns the schedule's validation error: incomplete (`half`), an invalid `year` or `end`. */
export function validateSchedule(when: Schedule): "half" | "year" | "end" | undefined {
  const start = startOf(when);
  if (!start) return when.day || when.start || when.end ? "half" : undefined;
  if (when.day < "2000" || when.day > "2999") return "year";
  const { date, endDate } = toUtcRange(when);
  if (!date || !endDate) return undefined;
  const duration = Date.parse(`${endDate}Z`) - Date.parse(`${date}Z`);
  return duration > 0 && duration <= MAX_DURATION_MS ? undefined : "end";
}

/** Moves a schedule forward by whole weeks (at least one) to a date after `today`. */
export function moveToFutureWeek(when: Schedule, today: string): Schedule {
  if (!when.day) return when;
  const weeks = Math.max(1, Math.floor(daysBetween(when.day, today) / 7) + 1);
  const shift = (day: string) => day && addDays(day, 7 * weeks);
  return { ...when, day: shift(when.day), endDay: shift(when.endDay) };
}

/** Formats a time zone name for display, such as `America/New York`. */
export function zoneLabel(timeZone: string): string {
  return timeZone.replaceAll("_", " ");
}
