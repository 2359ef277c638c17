import { describe, expect, it } from "vitest";
import { axisMax, lastDays, toSpans, type Span } from "@/interactions/insights/charts";

const days = (count: number): Span[] =>
  Array.from({ length: count }, (_, index) => ({
    day: new Date(Date.UTC(2026, 0, 1 + index)).toISOString().slice(0, 10),
    followers: 1,
    likes: index,
    participants: 0,
    totalReviews: 2,
  }));

describe("lastDays", () => {
  it("covers the given number of days, including today", () => {
    const now = Date.UTC(2026, 2, 1, 23, 59);
    expect(lastDays(1, now)).toEqual({ from: "2026-03-01", to: "2026-03-01" });
    expect(lastDays(30, now)).toEqual({ from: "2026-01-31", to: "2026-03-01" });
  });
});

describe("chart bars", () => {
  it("are daily for up to 90 days", () => {
    expect(toSpans(days(90))).toEqual(days(90));
  });

  it("are weekly for a year, end with a full week and preserve the totals", () => {
    const weeks = toSpans(days(365));
    expect(weeks).toHaveLength(53);
    expect(weeks[0]).toMatchObject({ day: "2026-01-01", followers: 1 });
    expect(weeks.at(-1)).toMatchObject({ day: "2026-12-25", followers: 7, totalReviews: 14 });
    expect(weeks.reduce((sum, week) => sum + week.followers, 0)).toBe(365);
  });

  it("are empty if there is no data", () => {
    expect(toSpans([])).toEqual([]);
  });
});

it.each([
  [0, 1],
  [1, 1],
  [3, 5],
  [10, 10],
  [11, 20],
  [501, 1000],
])("the axis for a maximum count of %d ends at %d", (maxCount, end) => {
  expect(axisMax(maxCount)).toBe(end);
});
