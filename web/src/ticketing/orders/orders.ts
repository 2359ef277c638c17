/** Queries and mutations for orders, used by both buyers and organizers. */
import { useInfiniteQuery, useMutation, useQueryCache } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { t, type Key } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import type { Order } from "@/ticketing/types";
import { userId } from "@/users/session";

const PAGE_SIZE = 20;

/** The signed-in user's orders, newest first. */
export function useOwnOrders() {
  return useInfiniteQuery({
    key: () => ["ticketing", "own orders", userId.value],
    query: ({ pageParam }) => {
      const params = {
        path: { user_id: userId.value },
        query: { limit: PAGE_SIZE, cursor: pageParam || undefined },
      };
      return body(ticketing.GET("/users/{user_id}/orders", { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

/**
 * Returns a mutation that takes an ID, shows its outcome in a toast and refetches ticketing data.
 */
export function useTicketingChange(success: Key, mutation: (id: string) => Promise<unknown>) {
  const cache = useQueryCache();
  return useMutation({
    mutation,
    onSuccess: () => showToast(t(success)),
    onError: (error) => {
      const isConflict = error instanceof ApiError && error.status === 409;
      showSaveError(error, isConflict ? "orders.changedMeanwhile" : "problem.notSaved");
    },
    onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
  });
}

export function useReleaseHold() {
  return useTicketingChange("orders.released", async (orderId) => {
    const params = { path: { order_id: orderId } };
    const options = { params, headers: buyerHeaders(orderId) };
    const order = await body(ticketing.POST("/orders/{order_id}/cancellation", options));
    if (order.status.value !== "CANCELLED") throw new ApiError(409, "the order was paid");
  });
}

export function useRetryRefund() {
  return useTicketingChange("orders.refundRetried", (orderId) =>
    body(
      ticketing.POST("/orders/{order_id}/refund/retry", {
        params: { path: { order_id: orderId } },
        headers: buyerHeaders(orderId),
      }),
    ),
  );
}

export function orderStatus({ isDisputed, owed, refunded, status }: Order): string {
  if (owed) return t("orders.status.refundFailed");
  if (isDisputed) return t("orders.status.disputed");
  if (status.value === "PENDING") return t("orders.status.pending");
  if (status.value === "CANCELLED")
    return t(refunded ? "orders.status.refunded" : "orders.status.cancelled");
  return t(refunded ? "orders.status.partlyRefunded" : "orders.status.confirmed");
}
