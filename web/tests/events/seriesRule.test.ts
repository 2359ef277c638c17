import { expect, it } from "vitest";
import { patternOf, rulesFrom } from "@/events/series/rule";

it.each([
  ["2031-03-07", ["monthly:1"]],
  ["2031-03-28", ["monthly:4", "monthly:-1"]],
  ["2031-01-24", ["monthly:4"]],
  ["2031-01-31", ["monthly:-1"]],
  ["", []],
])("a series that starts on %j has the monthly patterns %j", (day, expected) => {
  const monthly = rulesFrom(day).filter(({ frequency }) => frequency === "monthly");
  expect(monthly.map(patternOf)).toEqual(expected);
});
