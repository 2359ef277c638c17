/** The amounts that a promoter sees. */
import { expect, it } from "vitest";
import { formatTotals } from "@/workspace/selling/promoters/commission";

function revenueOf(orders: number, amount: number): string[] {
  const promoter = { orders, revenue: { amount, currency: "EUR" } };
  return formatTotals(promoter as Parameters<typeof formatTotals>[0], "revenue");
}

it("shows a currency only after a sale", () => {
  expect(revenueOf(0, 0)).toEqual(["0"]);
  expect(revenueOf(1, 0)[0]).toContain("€");
  expect(revenueOf(0, 5)[0]).toContain("€");
});
