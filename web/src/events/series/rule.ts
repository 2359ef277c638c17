/** The repeat patterns that a first date allows, and their descriptions. */
import type { Rule } from "@/events/series/queries";
import { locale, t } from "@/kit/language";

export const DEFAULT_WEEKS_AHEAD = 4;
export const MAX_WEEKS_AHEAD = 12;
const MAX_INTERVAL = 8;
const LAST = -1;
const WEEK_NAMES = ["first", "second", "third", "fourth"];

const midnight = (day: string) => new Date(`${day}T00:00:00Z`);

/** Returns every rule that starts on a night-of date, the most common first. */
export function rulesFrom(startsOn: string): Rule[] {
  const date = midnight(startsOn);
  if (Number.isNaN(date.getTime())) return [];
  const week = Math.ceil(date.getUTCDate() / 7);
  const isLast = new Date(date.getTime() + 7 * 86_400_000).getUTCMonth() !== date.getUTCMonth();
  const weeks = [...(week <= WEEK_NAMES.length ? [week] : []), ...(isLast ? [LAST] : [])];
  const weekly = Array.from({ length: MAX_INTERVAL }, (_, index): Rule => {
    return { frequency: "weekly", startsOn, interval: index + 1 };
  });
  const monthly = weeks.map((week): Rule => ({
    frequency: "monthly",
    startsOn,
    interval: 1,
    week,
  }));
  return [...weekly.slice(0, 2), ...monthly, ...weekly.slice(2)];
}

/** Identifies a rule's pattern, whatever its first and last date. */
export function patternOf({ frequency, interval, week }: Rule): string {
  return `${frequency}:${week ?? interval}`;
}

/** Describes a rule, such as `Every Friday`. */
export function describeRule({ frequency, startsOn, interval, week }: Rule): string {
  const date = midnight(startsOn);
  const weekday = date.toLocaleDateString(locale.value, { weekday: "long", timeZone: "UTC" });
  if (frequency === "weekly") return t("series.rule.weekly", { weekday, interval });
  // Sunday is feminine in Italian.
  const day = date.getUTCDay() === 0 ? "sunday" : "other";
  return t("series.rule.monthly", { weekday, day, week: WEEK_NAMES[(week ?? 0) - 1] ?? "last" });
}
