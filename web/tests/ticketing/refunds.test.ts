import { afterEach, describe, expect, it, vi } from "vitest";
import { effectScope, ref } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));
vi.mock("@/api/client", () => ({}));

import { ApiError } from "@/api/errors";
import {
  awaitsDocuments,
  buyerOrderStatus,
  usePollForDocuments,
} from "@/ticketing/orders/documents";
import { isReturnable, returnErrorMessage } from "@/ticketing/tickets/returns";
import type { Order, Ticket } from "@/ticketing/types";

const receipt = { kind: "receipt" };
const creditNote = { kind: "credit-note" };

function paidOrder(fields: object): Order {
  return { status: { value: "COMPLETED" }, paymentIntentId: "pi_1", ...fields } as Order;
}

afterEach(() => void vi.useRealTimers());

describe("an order", () => {
  it.each([
    [true, {}],
    [false, { paymentIntentId: undefined }],
    [false, { receipts: [receipt] }],
    [true, { receipts: [receipt], refunds: [{ state: "requested" }] }],
    [true, { receipts: [receipt], refunds: [{ state: "succeeded" }] }],
    [false, { receipts: [receipt, creditNote], refunds: [{ state: "succeeded" }] }],
    [false, { receipts: [receipt], refunds: [{ state: "failed" }] }],
  ])("awaits documents: %s with %j", (expected, fields) => {
    expect(awaitsDocuments(paidOrder(fields))).toBe(expected);
  });

  it("is polled until its receipt arrives", async () => {
    vi.useFakeTimers();
    const order = ref(paidOrder({}));
    const refetch = vi.fn(() => (order.value = paidOrder({ receipts: [receipt] })));
    effectScope().run(() => usePollForDocuments(() => order.value, refetch));
    await vi.advanceTimersByTimeAsync(600_000);
    expect(refetch).toHaveBeenCalledOnce();
  });

  it("is not polled forever if no receipt arrives", async () => {
    vi.useFakeTimers();
    const order = ref(paidOrder({}));
    const refetch = vi.fn(() => (order.value = paidOrder({})));
    effectScope().run(() => usePollForDocuments(() => order.value, refetch));
    await vi.advanceTimersByTimeAsync(600_000);
    expect(refetch).toHaveBeenCalledTimes(5);
  });

  it("is not labelled as refunded while the refund is pending", () => {
    const order = paidOrder({ refunded: { amount: 5 }, refunds: [{ state: "pending" }] });
    expect(buyerOrderStatus(order)).toBe("returns.state.pending");
  });
});

it.each([
  [409, "amount-changed", "returns.amountChanged"],
  [409, "not-refundable", "returns.notRefundable"],
  [409, "conflict", "orders.changedMeanwhile"],
  [0, "", "returns.unconfirmed"],
])("explains a return that failed with %i %s", (status, code, key) => {
  expect(returnErrorMessage(new ApiError(status, "", "", code))).toBe(key);
});

it("lets the buyer select a transferred ticket only if its holder's account is deleted", () => {
  const ticket = { status: { value: "ACTIVE" }, price: { amount: 5 }, isTransferred: true };
  expect(isReturnable(ticket as Ticket)).toBe(false);
  expect(isReturnable({ ...ticket, isHolderDeleted: true } as Ticket)).toBe(true);
  const used = { ...ticket, isHolderDeleted: true, status: { value: "USED" } };
  expect(isReturnable(used as Ticket)).toBe(false);
  expect(isReturnable({ ...used, isUsedWithoutCode: true } as Ticket)).toBe(true);
});

describe("a table", () => {
  it.each([
    [true, { price: { amount: 0 } }],
    [true, { isTransferred: true }],
    [false, { isReceived: true }],
  ])("can be cancelled from a ticket: %s with %j", (expected, fields) => {
    const ticket = { status: { value: "ACTIVE" }, price: { amount: 25 }, table: {}, ...fields };
    expect(isReturnable(ticket as Ticket)).toBe(expected);
  });
});
