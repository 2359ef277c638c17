import { expect, it, vi } from "vitest";

const ticketing = vi.hoisted(() => ({ POST: vi.fn(), PUT: vi.fn() }));
vi.mock("@/api/client", () => ({ body: (response: unknown) => response, ticketing }));

import { ApiError } from "@/api/errors";
import { setLanguage, t } from "@/kit/language";
import { toIntervals } from "@/workspace/door/arrivals";
import { errorText } from "@/workspace/door/errors";
import * as guests from "@/workspace/door/guests";
import type { DoorRules, Guest } from "@/workspace/door/queries";
import { toDraft, toRules, typesWithoutGate } from "@/workspace/door/rules";
import { fromInput } from "@/workspace/door/times";

const ROME = "Europe/Rome";
// The second 02:30 of the night in which daylight saving ends.
const AMBIGUOUS = "2026-10-25T01:30:00.000Z";

it("fills gaps between arrivals, and merges the intervals of a long event", () => {
  const first = { startsAt: "2026-05-01T22:00:00Z", count: 3 };
  const counts = (startsAt: string) =>
    toIntervals([first, { startsAt, count: 5 }]).map(({ count }) => count);
  expect(toIntervals([])).toEqual([]);
  expect(counts("2026-05-01T22:45:00Z")).toEqual([3, 0, 0, 5]);
  const festival = counts("2026-05-04T22:00:00Z");
  expect(festival.length).toBeLessThanOrEqual(48);
  expect(festival.filter(Boolean)).toEqual([3, 5]);
});

it("reads times in the venue's time zone", () => {
  expect(fromInput("2026-07-01T01:00", ROME)).toBe("2026-06-30T23:00:00Z");
  expect(fromInput("", ROME, AMBIGUOUS)).toBeUndefined();
});

it("saves unedited rules unchanged", () => {
  const rules: DoorRules = {
    gates: [
      { id: "main", name: "Main" },
      { id: "vip", name: "VIP", typeIds: ["b"] },
    ],
    validUntil: AMBIGUOUS,
    reentry: "free",
    isStrict: true,
  };
  expect(toRules(toDraft(rules, ROME), rules, ROME)).toEqual(rules);
});

it("finds the ticket types that no gate accepts", () => {
  const types = [{ id: "a" }, { id: "b" }];
  const vip = { id: "vip", name: "VIP", typeIds: ["b"] };
  expect(typesWithoutGate(types, [vip])).toEqual([{ id: "a" }]);
  expect(typesWithoutGate(types, [vip, { ...vip, typeIds: [] }])).toEqual([]);
});

it("retries a guest with the same idempotency key, and uses a new key for the next", async () => {
  const draft = guests.toDraft(undefined, ROME);
  const save = guests.guestSaver("e", "guests", ROME);
  await Promise.all([save(draft), save(draft), guests.guestSaver("e", "guests", ROME)(draft)]);
  const keys = ticketing.POST.mock.calls.map(([, { params }]) => params.header["Idempotency-Key"]);
  expect(keys.map((key) => key === keys[0])).toEqual([true, true, false]);
});

it("preserves the plus-ones and the cut-off when a guest is edited", async () => {
  const guest = { id: "o", name: "Ada", quantity: 3, validUntil: AMBIGUOUS } as Guest;
  await guests.guestSaver("e", "guests", ROME, guest)(guests.toDraft(guest, ROME));
  const expected = { name: "Ada", plusOnes: 2, validUntil: AMBIGUOUS };
  expect(ticketing.PUT.mock.lastCall?.[1].body).toEqual(expected);
});

it("explains known errors, and falls back for unknown ones", async () => {
  vi.stubGlobal("document", { documentElement: {} });
  await setLanguage("en");
  expect(errorText(new ApiError(409, "", "", "gate-taken"))).toContain("strict mode");
  expect(errorText(new ApiError(400, "", "email"))).toContain("email address");
  expect(errorText(new ApiError(409, "", "", "added-later"))).toBe(t("problem.generic"));
});
