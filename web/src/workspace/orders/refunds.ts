/** Computes and sends an organizer's refund of an order. */
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { currencyDigits } from "@/kit/money";
import { getUserItem, removeUserItem, setUserItem } from "@/kit/userStorage";
import type { Attendee } from "@/ticketing/sales/sales";
import type { Order, Ticket } from "@/ticketing/types";

/** Returns the tickets that a refund can cancel, including those listed for resale. */
export function refundableTickets(order: Order): Ticket[] {
  return order.tickets.filter(
    ({ status, resaleStatus }) =>
      ["ACTIVE", "USED"].includes(status.value) || resaleStatus === "listed",
  );
}

/** Returns whether an order has anything to refund. A chargeback blocks all refunds. */
export function isRefundable(order: Order): boolean {
  if (order.isDisputed) return false;
  return refundableTickets(order).length > 0 || order.refundable.amount > 0;
}

/** Returns whether a valid ticket can be refunded. A used ticket stays valid in a chargeback. */
export function isAttendeeRefundable({
  guestKind,
  channel,
  isOrderDisputed,
}: Pick<Attendee, "guestKind" | "channel" | "isOrderDisputed">): boolean {
  return !guestKind && !channel && !isOrderDisputed;
}

/** Returns the refund for some tickets: their prices, but no more than is left of the payment. */
export function ticketRefund(order: Order, ticketIds: string[]): number {
  const selected = order.tickets.filter(({ id }) => ticketIds.includes(id));
  const price = selected.reduce((sum, ticket) => sum + ticket.price.amount, 0);
  return Math.min(Number(price.toFixed(3)), order.refundable.amount);
}

export function isValidAmount({ refundable }: Order, amount: number | null): amount is number {
  if (!amount || amount > refundable.amount) return false;
  return Number(amount.toFixed(currencyDigits(refundable.currency))) === amount;
}

/** Cancels tickets and refunds their price. Repeating the request changes nothing. */
export function refundTickets(orderId: string, ticketIds: string[]) {
  const params = { path: { order_id: orderId } };
  return body(ticketing.POST("/orders/{order_id}/refund", { params, body: { ticketIds } }));
}

/**
 * Refunds an amount and leaves the tickets valid.
 *
 * The idempotency key is stored until the outcome is known, so that a retry after a lost response
 * refunds only once, even if the page was reloaded in between.
 */
export async function refundAmount(orderId: string, amount: number): Promise<void> {
  const storageKey = `refund:${orderId}:${amount}`;
  const earlierKey = getUserItem<string>(storageKey);
  const key = earlierKey ?? crypto.randomUUID();
  setUserItem(storageKey, key);
  const params = { path: { order_id: orderId }, header: { "Idempotency-Key": key } };
  try {
    await body(ticketing.POST("/orders/{order_id}/refund", { params, body: { amount } }));
  } catch (error) {
    // A rejected retry says nothing about the outcome of the earlier attempt.
    const isRejected = error instanceof ApiError && !error.isOutcomeUnknown;
    if (isRejected && !earlierKey) removeUserItem(storageKey);
    throw error;
  }
  removeUserItem(storageKey);
}
