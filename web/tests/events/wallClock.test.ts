import { describe, expect, it } from "vitest";
import { toUtc, nextOccurrence, occurrences, toWallTime } from "@/events/editor/schedule/wallClock";

const at = (day: string, time: string, isSecondOccurrence = false) => ({
  day,
  time,
  isSecondOccurrence,
});
const TRANSITIONS = {
  "Europe/Rome": {
    gap: at("2026-03-29", "02:30"),
    after: ["2026-03-29T01:30:00", "03:30"],
    twice: at("2026-10-25", "02:30"),
    both: ["2026-10-25T00:30:00", "2026-10-25T01:30:00"],
  },
  "America/New_York": {
    gap: at("2026-03-08", "02:30"),
    after: ["2026-03-08T07:30:00", "03:30"],
    twice: at("2026-11-01", "01:30"),
    both: ["2026-11-01T05:30:00", "2026-11-01T06:30:00"],
  },
} as const;

describe.each(Object.entries(TRANSITIONS))("daylight saving changes in %s", (zone, transition) => {
  it("moves a skipped local time forward by one hour", () => {
    expect(occurrences(transition.gap, zone)).toBe("never");
    expect(toUtc(transition.gap, zone)).toBe(transition.after[0]);
    expect(toWallTime(transition.after[0], zone).time).toBe(transition.after[1]);
  });

  it("round-trips both occurrences of a repeated local time", () => {
    expect(occurrences(transition.twice, zone)).toBe("twice");
    for (const isSecondOccurrence of [false, true]) {
      const wall = { ...transition.twice, isSecondOccurrence };
      const utc = transition.both[Number(isSecondOccurrence)] ?? "";
      expect(toUtc(wall, zone)).toBe(utc);
      expect(toWallTime(utc, zone)).toEqual(wall);
      expect(toWallTime(`${utc}.000Z`, zone)).toEqual(wall);
    }
  });
});

describe("the end of an event", () => {
  const zone = "Europe/Rome";

  it("is on the next day if the end time is earlier than the start time", () => {
    expect(nextOccurrence(at("2026-12-31", "23:00"), "04:00", false, zone).day).toBe("2027-01-01");
    expect(nextOccurrence(at("2026-12-31", "21:00"), "23:30", false, zone).day).toBe("2026-12-31");
  });

  it("can fall in the hour repeated by daylight saving", () => {
    const end = nextOccurrence(at("2026-10-25", "02:30"), "02:15", false, zone);
    expect(end).toEqual(at("2026-10-25", "02:15", true));
  });
});
