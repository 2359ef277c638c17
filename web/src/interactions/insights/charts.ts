/** Prepares daily statistics for charts. */

/** The charted metrics, by their API field names. */
export const METRICS = ["followers", "likes", "participants", "totalReviews"] as const;
export type Metric = (typeof METRICS)[number];
/** The counts for one bar, which covers a day or a week. `day` is the first date covered. */
export type Span = Record<Metric, number> & { day: string };

const DAY_MS = 86_400_000;
const MAX_BARS = 90;
const WEEK = 7;

/** Returns the UTC date range of the last `days` days, including today. */
export function lastDays(days: number, now = Date.now()): { from: string; to: string } {
  const day = (timestamp: number) => new Date(timestamp).toISOString().slice(0, 10);
  return { from: day(now - (days - 1) * DAY_MS), to: day(now) };
}

/** Groups days into bars: daily for up to 90 days, otherwise weekly counting back from the end. */
export function toSpans(days: readonly Span[]): Span[] {
  const length = days.length > MAX_BARS ? WEEK : 1;
  const spans: Span[] = [];
  for (let end = days.length; end > 0; end -= length) {
    const group = days.slice(Math.max(0, end - length), end);
    const sum = (metric: Metric) => group.reduce((total, day) => total + day[metric], 0);
    spans.unshift({
      day: group[0]?.day ?? "",
      followers: sum("followers"),
      likes: sum("likes"),
      participants: sum("participants"),
      totalReviews: sum("totalReviews"),
    });
  }
  return spans;
}

/** Rounds a count up to 1, 2 or 5 times a power of ten, for use as the top of an axis. */
export function axisMax(maxCount: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(maxCount, 1)));
  return [1, 2, 5, 10].map((step) => step * power).find((end) => end >= maxCount) ?? maxCount;
}
