import { describe, expect, it } from "vitest";
import { axisMax, lastDays, revenueByCurrency, toBars } from "@/workspace/reports/charts";

const points = (...dates: string[]) => dates.map((date) => ({ date, value: 2 }));

describe("lastDays", () => {
  it("covers the given number of days, including today", () => {
    const now = Date.UTC(2026, 2, 1, 23, 59);
    expect(lastDays(1, now)).toEqual({ from: "2026-03-01", to: "2026-03-01" });
    expect(lastDays(30, now)).toEqual({ from: "2026-01-31", to: "2026-03-01" });
  });
});

describe("chart bars", () => {
  it("are daily for up to 90 days, and include days without data", () => {
    const bars = toBars(points("2026-01-02", "2026-01-02"), {
      from: "2026-01-01",
      to: "2026-03-31",
    });
    expect(bars).toHaveLength(90);
    expect(bars.slice(0, 3).map(({ value }) => value)).toEqual([0, 4, 0]);
  });

  it("are weekly for a year and end with a full week", () => {
    const year = { from: "2026-01-01", to: "2026-12-31" };
    const bars = toBars(points("2026-01-01", "2026-12-24", "2026-12-25", "2026-12-31"), year);
    expect(bars).toHaveLength(53);
    expect(bars[0]).toEqual({ date: "2026-01-01", value: 2 });
    expect(bars.at(-1)).toEqual({ date: "2026-12-25", value: 4 });
  });
});

it("revenue is summed separately for each currency", () => {
  const days = ["GBP", "EUR", "EUR"].map((currency) => ({
    date: "2026-01-01",
    revenue: { amount: 10, currency },
  }));
  expect(revenueByCurrency(days)).toMatchObject([
    { currency: "EUR", amount: 20 },
    { currency: "GBP", amount: 10 },
  ]);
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
