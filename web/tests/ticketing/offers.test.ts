import { expect, it, vi } from "vitest";
import { maxQuantity, offerNotes, permittedTypes, phaseName, withOffers } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";

vi.mock("@/kit/language", () => ({
  locale: { value: "en-GB" },
  t: (key: string, values = {}) => [key, ...Object.values(values)].join(" "),
}));

const PHASED = {
  id: "ett_1",
  currency: "EUR",
  availableQuantity: 100,
  lastPrice: 20,
  lastTotalPrice: 20,
  phases: [
    { until: "9999-07-01T00:00:00Z", quantity: 50, price: 10, totalPrice: 10, name: "Early bird" },
    { until: "9999-07-01T00:00:00Z", quantity: 80, price: 15, totalPrice: 15 },
  ],
} as TicketType;

it("offers only free tickets while paid sales are stopped", () => {
  const types = [{ price: 0 }, { price: 15 }] as TicketType[];
  expect(permittedTypes(types, { paidSalesStopped: true })).toEqual([{ price: 0 }]);
  expect(permittedTypes(types, {})).toEqual(types);
  expect(permittedTypes(types)).toEqual(types);
});

it.each([
  [{ currentPhase: 0, leftAtPrice: 12 }, ["ticketing.leftAtPrice 12 €15"]],
  [{ currentPhase: 1, leftAtPrice: 30 }, ["ticketing.leftAtPrice 30 €20"]],
  [{ currentPhase: 1, leftAtPrice: 30, availableQuantity: 30 }, []],
  [{}, []],
])("announces the next price of a quantity phase for %j", (fields, notes) => {
  expect(offerNotes({ ...PHASED, ...fields })).toEqual(notes);
});

it.each([
  [{ currentPhase: 0 }, "Early bird"],
  [{ currentPhase: 0, resalePrice: 8 }, ""],
  [{ currentPhase: 1 }, ""],
  [{}, ""],
])("names the phase of the buyer's next ticket for %j", (fields, name) => {
  expect(phaseName({ ...PHASED, ...fields })).toBe(name);
});

it("makes only the offered tickets of a sold-out type available", () => {
  const soldOut = { ...PHASED, availableQuantity: 0 };
  const offer = { ticketTypeId: "ett_1", quantity: 2, expiresAt: "2099-01-01T20:00:00Z" };
  const types = withOffers([soldOut, { ...soldOut, id: "ett_2" }], [offer]);
  expect(types.map(maxQuantity)).toEqual([2, 0]);
});
