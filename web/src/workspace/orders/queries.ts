/** Searches, exports and resends the orders of the signed-in organizer's events. */
import { useInfiniteQuery, useMutation, useQueryCache } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { t, type Key } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { organizerId } from "@/teams/acting";
import { openLink, PREFER_LINK } from "@/site/downloads";
import type { Ticket } from "@/ticketing/types";

export const ORDER_STATES = ["confirmed", "pending", "refunded", "cancelled"] as const;

export interface OrderFilters {
  query?: string;
  eventId?: string;
  orderState?: (typeof ORDER_STATES)[number];
}

const PAGE_SIZE = 25;
const RESEND_ERRORS: Record<number, Key> = {
  409: "orders.changedMeanwhile",
  429: "orders.resendLimit",
};
const REISSUE_ERRORS: Record<number, Key> = { ...RESEND_ERRORS, 429: "orders.reissueLimit" };

export function useOrderSearch(filters: () => OrderFilters) {
  return useInfiniteQuery({
    key: () => ["ticketing", "organizer orders", organizerId.value, { ...filters() }],
    query: ({ pageParam, entry, signal }) =>
      fetchOrders(entry.key.at(-1) as OrderFilters, pageParam, signal),
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

/** Fetches the next matches. A search by name can return empty pages before it finds any. */
async function fetchOrders(filters: OrderFilters, cursor: string, signal: AbortSignal) {
  for (;;) {
    const query = { ...filters, limit: PAGE_SIZE, cursor: cursor || undefined };
    const params = { path: { user_id: organizerId.value }, query };
    const page = await body(ticketing.GET("/organizations/{user_id}/orders", { params, signal }));
    if (page.items.length || !page.nextCursor) return page;
    cursor = page.nextCursor;
  }
}

export function exportOrders(query: OrderFilters): Promise<boolean> {
  const params = { path: { user_id: organizerId.value }, query };
  const request = ticketing.GET("/organizations/{user_id}/orders/csv", {
    params,
    headers: PREFER_LINK,
  });
  return openLink(request);
}

export function useReissueCode() {
  const cache = useQueryCache();
  return useMutation({
    mutation: ({ id, generation }: Ticket) =>
      body(
        ticketing.POST("/tickets/{ticket_id}/reissue", {
          params: { path: { ticket_id: id } },
          body: { generation },
        }),
      ),
    onSuccess: () => showToast(t("orders.reissued")),
    onError: (error) => {
      const key = error instanceof ApiError ? REISSUE_ERRORS[error.status] : undefined;
      showSaveError(error, key ?? "problem.generic");
    },
    onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
  });
}

export function useResendTickets() {
  return useMutation({
    mutation: (orderId: string) =>
      body(
        ticketing.POST("/orders/{order_id}/resend", { params: { path: { order_id: orderId } } }),
      ),
    onSuccess: () => showToast(t("orders.resent")),
    onError: (error) => {
      const key = error instanceof ApiError ? RESEND_ERRORS[error.status] : undefined;
      showSaveError(error, key ?? "problem.generic");
    },
  });
}
