/** Tests the conversion of door prices between the API and their form. */
import { expect, test } from "vitest";
import { newPrice, toDrafts, toPrices, withLaterPrice } from "@/workspace/box-office/prices";

// European clocks go back during this night.
const START = "2030-10-26T23:00";

test("an end is counted on the venue's clock, across midnight and a change of the clocks", () => {
  const drafts = [newPrice(10, "2030-10-27T04:00"), newPrice(15)];
  expect(toPrices(drafts, START)).toEqual([{ amount: 10, untilMinutes: 300 }, { amount: 15 }]);
});

test("a price that ends at the start keeps its end", () => {
  const prices = [{ price: { amount: 0, currency: "EUR" }, untilMinutes: 0 }];
  expect(toPrices(toDrafts({ prices }, START), START)).toEqual([{ amount: 0, untilMinutes: 0 }]);
});

test("each added price ends the one before it two hours later", () => {
  const drafts = withLaterPrice(withLaterPrice([newPrice(10)], START), START);
  expect(drafts.map(({ until }) => until)).toEqual(["2030-10-27T01:00", "2030-10-27T03:00", ""]);
});
