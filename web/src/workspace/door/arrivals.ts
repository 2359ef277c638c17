/** Prepares the arrivals of the live view for a chart. */
export type Interval = { startsAt: string; count: number };

const QUARTER_HOUR_MS = 15 * 60_000;
const MAX_BARS = 48;

/** Returns consecutive intervals, including empty ones. A long event gets longer intervals. */
export function toIntervals(arrivals: readonly Interval[]): Interval[] {
  const times = arrivals.map(({ startsAt }) => Date.parse(startsAt));
  if (!times.length) return [];
  const start = Math.min(...times);
  const quarters = (Math.max(...times) - start) / QUARTER_HOUR_MS + 1;
  const step = Math.ceil(quarters / MAX_BARS) * QUARTER_HOUR_MS;
  const counts = Array<number>(Math.ceil((quarters * QUARTER_HOUR_MS) / step)).fill(0);
  for (const { startsAt, count } of arrivals) {
    const index = Math.floor((Date.parse(startsAt) - start) / step);
    counts[index] = (counts[index] ?? 0) + count;
  }
  return counts.map((count, index) => ({
    startsAt: new Date(start + index * step).toISOString(),
    count,
  }));
}
