import { expect, test } from "vitest";
import { citiesCalled, loadCities, suggested } from "@/events/editor/where/cities";

const cities = await loadCities();

test.each([
  [" milano ", ["Europe/Rome"]],
  ["Zurich", ["Europe/Zurich"]],
  ["London", ["Europe/London", "America/Toronto", "America/New_York"]],
  ["Berl", []],
])("%s lies in %s", (name, expected) => {
  expect(citiesCalled(cities, name).map(({ timeZone }) => timeZone)).toEqual(expected);
});

test("the largest cities are suggested first, and none for nothing", () => {
  expect(suggested(cities, "ber")[0]).toBe("Berlin");
  expect(suggested(cities, " ")).toEqual([]);
});
