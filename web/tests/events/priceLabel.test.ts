import { expect, test, vi } from "vitest";
import { priceLabel } from "@/events/priceLabel";
import type { Event } from "@/events/queries";

vi.mock("@/kit/language", () => ({
  locale: { value: "en-GB" },
  t: (key: string, values?: { price: string }) => (values ? `From ${values.price}` : key),
}));

test.each([
  [{ amount: 0 }, "event.free"],
  [{ amount: 0, varies: true }, "From €0"],
  [{ amount: 15 }, "From €15"],
])("the starting price %j reads %s", (price, label) => {
  const event = { status: "PUBLISHED", priceFrom: { ...price, currency: "EUR" } } as Event;
  expect(priceLabel(event)).toBe(label);
});
