import { expect, onTestFinished, test, vi } from "vitest";
import { formatRelativeTime, formatTimeRange } from "@/kit/time";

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
])(
  "formats an event in Rome on the night of %s from %s to %s as %s",
  (nightOf, date, endDate, expected) => {
    expect(formatTimeRange({ nightOf, date, endDate, timeZone: "Europe/Rome" })).toMatch(expected);
  },
);

test.each([
  ["2026-12-31T20:00+01:00", "2027-01-01T21:00+01:00", "yesterday"],
  ["2026-12-30T23:00+01:00", "2027-01-01T21:00+01:00", "2 days ago"],
  ["2027-03-27T23:00+01:00", "2027-03-29T00:30+02:00", "2 days ago"],
])("formats %s relative to %s in Rome as %s", (then, now, expected) => {
  vi.stubEnv("TZ", "Europe/Rome");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(formatRelativeTime(new Date(then).toISOString(), Date.parse(now))).toBe(expected);
});
