import { expect, onTestFinished, test, vi } from "vitest";

vi.mock("@/kit/language", () => ({ locale: { value: "en-GB" } }));

/** Imports a fresh copy of the module, because it caches formatters for the viewer's time zone. */
function importInZone(timeZone: string) {
  vi.stubEnv("TZ", timeZone);
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.resetModules();
  return import("@/kit/time");
}

test.each(["Europe/Rome", "Europe/Berlin"])(
  "omits Rome's zone for a viewer in %s",
  async (zone) => {
    const { formatTimeRange } = await importInZone(zone);
    const times = { date: "2026-10-24T20:00:00", endDate: "2026-10-25T04:00:00" };
    expect(formatTimeRange({ ...times, timeZone: "Europe/Rome" })).toBe("22:00 – 05:00");
  },
);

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
  "formats an event in Rome on the night of %s from %s to %s as %s for a viewer in London",
  async (nightOf, date, endDate, expected) => {
    const { formatTimeRange } = await importInZone("Europe/London");
    expect(formatTimeRange({ nightOf, date, endDate, timeZone: "Europe/Rome" })).toMatch(expected);
  },
);

test.each([
  ["2026-12-31T20:00+01:00", "2027-01-01T21:00+01:00", "yesterday"],
  ["2026-12-30T23:00+01:00", "2027-01-01T21:00+01:00", "2 days ago"],
  ["2027-03-27T23:00+01:00", "2027-03-29T00:30+02:00", "2 days ago"],
])("formats %s relative to %s in Rome as %s", async (then, now, expected) => {
  const { formatRelativeTime } = await importInZone("Europe/Rome");
  expect(formatRelativeTime(new Date(then).toISOString(), Date.parse(now))).toBe(expected);
});

test.each([
  ["Europe/Berlin", "17 Oct 2026, 22:00"],
  ["America/New_York", "17 Oct 2026, 22:00 CEST"],
])("shows a deadline in the venue's zone to a viewer in %s", async (zone, expected) => {
  const { formatVenueDateTime } = await importInZone(zone);
  expect(formatVenueDateTime("2026-10-17T20:00:00", "Europe/Rome")).toBe(expected);
});
