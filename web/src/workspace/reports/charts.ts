/** Prepares daily statistics for charts. */
import { serverNow } from "@/kit/clock";

/** A range of days, as ISO dates. It includes both ends. */
export type Period = { from: string; to: string };
/** The value of a day or a week. `date` is the first day covered. */
export type Point = { date: string; value: number };

const DAY_MS = 86_400_000;
const MAX_BARS = 90;
const WEEK = 7;

const isoDate = (timestamp: number) => new Date(timestamp).toISOString().slice(0, 10);

/** Returns the UTC date range of the last `days` days, including today. */
export function lastDays(days: number, now = serverNow()): Period {
  return { from: isoDate(now - (days - 1) * DAY_MS), to: isoDate(now) };
}

/** Returns the sum of a value over all items. */
export function sumOf<Item>(items: readonly Item[], value: (item: Item) => number): number {
  return items.reduce((total, item) => total + value(item), 0);
}

/** Extracts one value from each day of a report. */
export function toPoints<Day extends { date: string }>(
  days: readonly Day[],
  value: (day: Day) => number,
): Point[] {
  return days.map((day) => ({ date: day.date, value: value(day) }));
}

/** Splits daily revenue by currency, because amounts in different currencies cannot be added. */
export function revenueByCurrency(
  days: readonly { date: string; revenue: { amount: number; currency: string } }[],
) {
  const paidDays = days.filter(({ revenue }) => revenue.amount);
  const currencies = new Set(paidDays.map(({ revenue }) => revenue.currency));
  return [...currencies].sort().map((currency) => {
    const matching = paidDays.filter(({ revenue }) => revenue.currency === currency);
    const points = toPoints(matching, ({ revenue }) => revenue.amount);
    return { currency, points, amount: sumOf(points, ({ value }) => value) };
  });
}

/** Returns whether a period is too long for one bar per day. */
export function isWeekly({ from, to }: Period): boolean {
  return Date.parse(to) - Date.parse(from) >= MAX_BARS * DAY_MS;
}

/** Sums points into bars that cover a whole period. Weeks are counted back from its end. */
export function toBars(points: readonly Point[], period: Period): Point[] {
  const step = (isWeekly(period) ? WEEK : 1) * DAY_MS;
  const start = Date.parse(period.from);
  const bars: Point[] = [];
  for (let end = Date.parse(period.to); end >= start; end -= step) {
    const first = isoDate(Math.max(start, end - step + DAY_MS));
    const last = isoDate(end);
    const covered = points.filter(({ date }) => first <= date && date <= last);
    bars.unshift({ date: first, value: sumOf(covered, ({ value }) => value) });
  }
  return bars;
}

/** Rounds a count up to 1, 2 or 5 times a power of ten, for use as the top of an axis. */
export function axisMax(maxCount: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(maxCount, 1)));
  return [1, 2, 5, 10].map((step) => step * power).find((end) => end >= maxCount) ?? maxCount;
}
