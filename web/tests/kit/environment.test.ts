import { afterEach, expect, it, vi } from "vitest";
import { serverNow, syncClock } from "@/kit/clock";
import { locale, preferredLanguage } from "@/kit/language";
import { deviceStorage } from "@/kit/storage";
import { deviceTimeZone } from "@/kit/time";

const NOON = Date.parse("2030-06-01T12:00:00Z");
const header = (time: number) => new Date(time).toUTCString();

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
});

it("holds values in memory when storage is missing", () => {
  vi.stubGlobal("localStorage", null);
  expect(deviceStorage.isAvailable).toBe(false);
  expect(deviceStorage.setItem("city", "Bologna")).toBe(false);
  expect(deviceStorage.getItem("city")).toBe("Bologna");
  deviceStorage.clear();
  expect(deviceStorage.keys()).toEqual([]);
});

it("ignores a stored value that is not JSON", () => {
  vi.stubGlobal("localStorage", { getItem: () => '{"cut' });
  expect(deviceStorage.getJson("tickets")).toBeNull();
});

it("follows the server's time until the device's clock is right again", () => {
  vi.useFakeTimers({ now: NOON - 3_600_000 });
  syncClock(header(NOON), Date.now());
  expect(serverNow()).toBe(NOON);
  vi.setSystemTime(NOON + 60_500);
  syncClock(header(NOON + 60_000), Date.now());
  expect(serverNow()).toBe(Date.now());
});

it.each([header(NOON - 15_000), "", null])("keeps the clock after a slow response: %s", (date) => {
  vi.useFakeTimers({ now: NOON });
  syncClock(date, NOON - 16_000);
  expect(serverNow()).toBe(NOON);
});

it("ignores language tags that Intl rejects", () => {
  vi.stubGlobal("navigator", { languages: ["en-US@posix", "C", "de-at", "en-ie"] });
  expect(preferredLanguage()).toBe("de");
  expect(locale.value).toBe("en-IE");
});

it.each([
  ["America/Argentina/Salta", "America/Argentina/Salta"],
  ["Etc/Unknown", "UTC"],
  ["+01:00", "UTC"],
  [undefined, "UTC"],
])("uses the time zone %s as %s", (timeZone, expected) => {
  const options = { timeZone } as Intl.ResolvedDateTimeFormatOptions;
  vi.spyOn(Intl.DateTimeFormat.prototype, "resolvedOptions").mockReturnValue(options);
  expect(deviceTimeZone()).toBe(expected);
});
