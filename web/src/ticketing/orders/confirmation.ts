/** The state of an order as the confirmation page reports it. */
import { computed, ref, watchEffect } from "vue";
import type { Order } from "@/ticketing/types";

const POLL_DELAYS_S = [1, 1, 2, 3, 5, 8, 13, 20];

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

/** Returns an order's state, and polls until the payment provider has reported. */
export function useConfirmationState(
  order: () => Order | undefined,
  isEventCancelled: () => boolean,
  refresh: () => Promise<unknown>,
) {
  const polls = ref(0);
  const state = computed(() => {
    const current = order();
    if (!current) return "waiting";
    if (isEventCancelled()) return "eventCancelled";
    return confirmationState(current, polls.value >= POLL_DELAYS_S.length);
  });

  watchEffect((onCleanup) => {
    const delay = POLL_DELAYS_S[polls.value];
    if (state.value !== "waiting" || !delay) return;
    const timer = setTimeout(() => refresh().then(() => (polls.value += 1)), delay * 1_000);
    onCleanup(() => clearTimeout(timer));
  });

  return { state, checkAgain: () => (polls.value = 0) };
}
