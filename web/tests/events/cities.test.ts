import { expect, test } from "vitest";
import { cityCalled, loadCities, suggested } from "@/events/editor/where/cities";

const cities = await loadCities();

test.each([
  ["Berlin", "America/New_York", "Europe/Berlin"],
  [" milano ", "America/New_York", "Europe/Rome"],
  ["Zurich", "UTC", "Europe/Zurich"],
  ["Valencia", "Europe/Madrid", "Europe/Madrid"],
  ["Valencia", "America/Caracas", "America/Caracas"],
  ["Berl", "UTC", undefined],
])("%s, written in %s, lies in %s", (name, own, expected) => {
  expect(cityCalled(cities, name, own)?.timeZone).toBe(expected);
});

test("the largest cities are suggested first, and none for nothing", () => {
  expect(suggested(cities, "ber")[0]).toBe("Berlin");
  expect(suggested(cities, " ")).toEqual([]);
});
