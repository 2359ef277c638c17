import { expect, test } from "vitest";
import { distribute } from "@/events/home/distribute";

const events = (ids: string) => [...ids].map((eventId) => ({ eventId }));

test("an event appears only in the first row that has room for it", () => {
  const rows = distribute([
    { events: events("abc"), limit: 2 },
    { events: events("bcade"), limit: 2 },
  ]);
  expect(rows).toEqual([events("ab"), events("cd")]);
});

test("a row waits until the earlier rows have loaded", () => {
  const rows = distribute([
    { events: events("a"), limit: 2 },
    { events: undefined, limit: 2 },
    { events: events("b"), limit: 2 },
  ]);
  expect(rows).toEqual([events("a"), undefined, undefined]);
});

test("gives a series one card on the page, and fills the row with other events", () => {
  const nights = ["a", "b", "c"].map((eventId) => ({ eventId, seriesId: "fridays" }));
  const rows = distribute<{ eventId: string; seriesId?: string }>([
    { events: [...nights, { eventId: "d" }], limit: 2 },
    { events: [...nights.slice(1), { eventId: "e" }], limit: 2 },
  ]);
  expect(rows.map((row) => row?.map(({ eventId }) => eventId))).toEqual([["a", "d"], ["e"]]);
});
