/** Returns paid tickets for a refund, under the order's refund policy or after the event moved. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { t } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import { isUnused } from "@/ticketing/ticketStatus";
import type { Ticket } from "@/ticketing/types";

/**
 * Returns whether a ticket cost money, is unused and is held by no other account.
 *
 * A check-in without the code never prevents a withdrawal after a move, so the server decides.
 * It also decides about a table, which only its buyer can cancel, with or without a deposit.
 */
export function isReturnable(ticket: Ticket): boolean {
  if (ticket.isRefundExcluded) return false;
  const isValid =
    isUnused(ticket) || !!ticket.isUsedWithoutCode || ticket.resaleStatus === "listed";
  if (ticket.table) return isValid && !ticket.isReceived;
  return ticket.price.amount > 0 && isValid && (!ticket.isTransferred || !!ticket.isHolderDeleted);
}

/** Queries the refund for some or all tickets of an order. An empty list requests nothing. */
export function useReturnQuote(orderId: string, ticketIds: () => string[] | "all") {
  const query = useQuery({
    key: () => ["ticketing", "return quote", orderId, ticketIds()],
    query: () => {
      const ids = ticketIds();
      const query = ids === "all" ? {} : { ticketIds: ids.join(",") };
      const params = { path: { order_id: orderId }, query };
      return body(
        ticketing.GET("/orders/{order_id}/return-quote", {
          params,
          headers: buyerHeaders(orderId),
        }),
      );
    },
    enabled: () => ticketIds().length > 0,
    staleTime: 0,
  });
  // A cached amount may be from before a deadline, so it is hidden while refetching or after an error.
  const quote = computed(() =>
    query.isLoading.value || query.error.value ? undefined : query.data.value,
  );
  const error = computed(() => (query.isLoading.value ? null : query.error.value));
  return { quote, error, refetch: () => query.refetch() };
}

/** Returns the mutation that returns tickets. It fails if the refund differs from the shown amount. */
export function useReturn(orderId: string, onSuccess: () => void) {
  const cache = useQueryCache();
  return useMutation({
    mutation: (input: { ticketIds: string[]; expectedAmount: number }): Promise<unknown> => {
      const params = { path: { order_id: orderId } };
      return body(
        ticketing.POST("/orders/{order_id}/return", {
          params,
          headers: buyerHeaders(orderId),
          body: input,
        }),
      );
    },
    onSuccess,
    onSettled: () => void cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
  });
}

export function isNotRefundable(error: Error | null): boolean {
  return error instanceof ApiError && error.code === "not-refundable";
}

/** Returns the message for a return that was rejected or whose outcome is unknown. */
export function returnErrorMessage(error: Error): string {
  if (!(error instanceof ApiError)) return t("problem.generic");
  if (error.code === "amount-changed") return t("returns.amountChanged");
  if (isNotRefundable(error)) return t("returns.notRefundable");
  if (error.isOutcomeUnknown) return t("returns.unconfirmed");
  if (error.status === 429) return rateLimitMessage(error);
  return t(error.status === 409 ? "orders.changedMeanwhile" : "problem.generic");
}
