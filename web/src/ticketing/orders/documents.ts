/** An order's receipts and refunds, which a background job creates shortly after each change. */
import { watch } from "vue";
import { t } from "@/kit/language";
import { orderStatus } from "@/ticketing/orders/orders";
import type { Order } from "@/ticketing/types";

const POLL_AFTER_S = [1, 3, 7, 15, 30];

/** Returns whether a refund has been requested but has neither succeeded nor failed yet. */
export function hasPendingRefund({ refunds = [] }: Order): boolean {
  return refunds.some(({ state }) => state === "requested" || state === "pending");
}

/** Returns the order's status label, which says "Refunded" only once the money has been sent. */
export function buyerOrderStatus(order: Order): string {
  return hasPendingRefund(order) && !order.owed ? t("returns.state.pending") : orderStatus(order);
}

/** Returns whether a receipt, a credit note or the outcome of a refund is still expected. */
export function awaitsDocuments(order: Order): boolean {
  const { receipts = [], refunds = [] } = order;
  if (hasPendingRefund(order)) return true;
  const creditNotes = receipts.filter(({ kind }) => kind === "credit-note");
  if (creditNotes.length < refunds.filter(({ state }) => state === "succeeded").length) return true;
  return order.status.value === "COMPLETED" && Boolean(order.paymentIntentId) && !receipts.length;
}

/** Refetches an order for up to 30 seconds after each change, while documents are expected. */
export function usePollForDocuments(order: () => Order | undefined, refetch: () => unknown): void {
  function progress(): string {
    const current = order();
    if (!current || !awaitsDocuments(current)) return "";
    return JSON.stringify({ refunds: current.refunds, receipts: current.receipts });
  }

  watch(
    progress,
    (current, _previous, onCleanup) => {
      if (!current) return;
      const timers = POLL_AFTER_S.map((seconds) => setTimeout(() => refetch(), seconds * 1_000));
      onCleanup(() => timers.forEach(clearTimeout));
    },
    { immediate: true },
  );
}
