import { expect, it } from "vitest";
import { confirmationState } from "@/ticketing/orders/confirmation";
import type { Order } from "@/ticketing/types";

const money = { amount: 15, currency: "EUR" };

it.each([
  ["confirmed", "COMPLETED", "ACTIVE", {}],
  ["cancelled", "COMPLETED", "REFUNDED", { refunded: money }],
  ["unpaid", "PENDING", "PENDING_PAYMENT", {}],
  ["processing", "PENDING", "PENDING_PAYMENT", { isProcessing: true }],
  ["expired", "CANCELLED", "PAYMENT_FAILED", {}],
  ["failed", "CANCELLED", "PAYMENT_FAILED", { paymentFailed: true }],
  ["cancelled", "CANCELLED", "PAYMENT_FAILED", { refunded: money }],
  ["cancelled", "CANCELLED", "PAYMENT_FAILED", { owed: money }],
  ["cancelled", "CANCELLED", "CANCELLED", {}],
])("reports %s for a %s order with %s tickets and %o", (expected, status, ticketStatus, fields) => {
  const tickets = [{ status: { value: ticketStatus } }];
  const order = { status: { value: status }, tickets, ...fields } as Order;
  expect(confirmationState(order, true)).toBe(expected);
});
