import { expect, it, vi } from "vitest";
import { permittedTypes } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";

vi.mock("@/ticketing/queries", () => ({}));

it("offers only free tickets while paid sales are stopped", () => {
  const types = [{ price: 0 }, { price: 15 }] as TicketType[];
  expect(permittedTypes(types, { paidSalesStopped: true })).toEqual([{ price: 0 }]);
  expect(permittedTypes(types, {})).toEqual(types);
  expect(permittedTypes(types)).toEqual(types);
});
