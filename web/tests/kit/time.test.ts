import { expect, test, vi } from "vitest";
import { hours } from "@/kit/time";

vi.mock("@/kit/language", () => ({ locale: { value: "en-GB" } }));

test.each([
  ["2026-10-17", "2026-10-17T20:00:15", "2026-10-18T03:00:00", "22:00 – 05:00 CEST"],
  ["2026-10-24", "2026-10-24T20:00:00", "2026-10-25T04:00:00", "22:00 CEST – 05:00 CET"],
  ["2026-10-17", "2026-10-17T22:30:00", null, "Sun 00:30 CEST"],
  [
    "2026-10-16",
    "2026-10-16T16:00:00",
    "2026-10-18T20:00:00",
    /^18:00 – Sun,? 18 Oct, 22:00 CEST$/,
  ],
])("Rome's night of %s from %s to %s is %s", (nightOf, date, endDate, expected) => {
  expect(hours({ nightOf, date, endDate, timeZone: "Europe/Rome" })).toMatch(expected);
});
