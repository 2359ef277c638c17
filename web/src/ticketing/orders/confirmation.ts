/** The state of an order as the confirmation page reports it. */
import type { Order } from "@/ticketing/types";

export type ConfirmationState =
  "confirmed" | "waiting" | "unpaid" | "processing" | "failed" | "expired" | "cancelled";

/** @param isOverdue Whether a card payment would normally have been reported by now. */
export function confirmationState(order: Order, isOverdue: boolean): ConfirmationState {
  if (order.status.value === "COMPLETED") {
    // An order stays completed if all its tickets were returned for a partial refund.
    const isReturned = order.tickets.every(({ status }) => status.value === "REFUNDED");
    return isReturned ? "cancelled" : "confirmed";
  }
  if (order.isProcessing) return "processing";
  if (order.status.value === "PENDING") return isOverdue ? "unpaid" : "waiting";
  const wasIssued = order.tickets.some(({ status }) => status.value !== "PAYMENT_FAILED");
  if (wasIssued || order.refunded || order.owed) return "cancelled";
  return order.paymentFailed ? "failed" : "expired";
}
