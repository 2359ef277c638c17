import { expect, test } from "vitest";
import { findCitiesByName, loadCities, suggestCities } from "@/events/editor/venue/cities";

const cities = await loadCities();

test.each([
  [" milano ", ["Europe/Rome"]],
  ["Zurich", ["Europe/Zurich"]],
  ["London", ["Europe/London", "America/Toronto", "America/New_York"]],
  ["Berl", []],
])("the city name %s resolves to the time zones %s", (name, expected) => {
  expect(findCitiesByName(cities, name).map(({ timeZone }) => timeZone)).toEqual(expected);
});

test("city suggestions list the largest first and are empty for blank input", () => {
  expect(suggestCities(cities, "ber")[0]).toBe("Berlin");
  expect(suggestCities(cities, " ")).toEqual([]);
});
