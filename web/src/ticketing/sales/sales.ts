/** Queries and mutations for an event's sales, attendees and refunds. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { onScopeDispose } from "vue";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { usePushes } from "@/notifications/realtime";

export type Sales = components["schemas"]["SalesView"];
export type Attendee = components["schemas"]["AttendeeView"];

const PAGE_SIZE = 100;
const REFUND_POLL_MS = 3_000;
const REFETCH_THROTTLE_MS = 10_000;
const SALE_NOTIFICATIONS = ["tickets-sold", "tickets-refunded"];

export function useSales(eventId: string) {
  const params = { path: { event_id: eventId } };
  return useQuery({
    key: ["ticketing", "sales", eventId],
    query: () => body(ticketing.GET("/events/{event_id}/sales", { params })),
  });
}

/** Refetches sales data after a sale or refund of one or any event, at most every ten seconds. */
export function useSalesUpdates(eventId?: string): void {
  const cache = useQueryCache();
  let hasChanged = false;
  usePushes(
    ({ data }) =>
      (hasChanged ||=
        (!eventId || data.metadata?.eventId === eventId) &&
        SALE_NOTIFICATIONS.includes(data.type ?? "")),
  );
  const timer = setInterval(() => {
    const filter = { key: ["ticketing"] };
    // Wait for pending fetches. Invalidation cancels them, so a slow fetch would never finish.
    if (!hasChanged || cache.getEntries(filter).some(({ pending }) => pending)) return;
    hasChanged = false;
    cache.invalidateQueries(filter).catch(() => undefined);
  }, REFETCH_THROTTLE_MS);
  onScopeDispose(() => clearInterval(timer));
}

/** Queries an event's attendees. If `name` is passed, searches by name while it is not empty. */
export function useAttendees(eventId: string, name?: () => string) {
  return useInfiniteQuery({
    key: () => ["ticketing", "guests", eventId, name ? "named" : "all", name?.() ?? ""],
    enabled: () => name?.() !== "",
    query: ({ pageParam, entry, signal }) => {
      const query = {
        limit: PAGE_SIZE,
        cursor: pageParam || undefined,
        name: String(entry.key.at(-1)) || undefined,
      };
      const params = { path: { event_id: eventId }, query };
      return body(ticketing.GET("/events/{event_id}/attendees", { params, signal }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

/** Returns a mutation that refunds all tickets, then polls while refunds run in the background. */
export function useRefundAll(eventId: string) {
  const params = { path: { event_id: eventId } };
  const cache = useQueryCache();
  const refresh = () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  const timer = setInterval(() => refund.status.value === "success" && refresh(), REFUND_POLL_MS);
  onScopeDispose(() => clearInterval(timer));
  const refund = useMutation({
    mutation: () => body(ticketing.POST("/events/{event_id}/refund", { params })),
    onSuccess: () => showToast(t("ticketing.refundAllStarted")),
    onError: (error) => showSaveError(error),
  });
  return refund;
}

/** Returns a mutation that refunds one attendee's ticket. */
export function useRefund() {
  const cache = useQueryCache();
  return useMutation({
    mutation: ({ orderId, ticketId }: Attendee) => {
      const params = { path: { order_id: orderId } };
      const options = { params, body: { ticketIds: [ticketId] } };
      return body(ticketing.POST("/orders/{order_id}/refund", options));
    },
    onSuccess: () => showToast(t("ticketing.refundOneStarted")),
    // Refetch after errors too, because the refund may have succeeded with its response lost.
    onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
    onError: (error) => showSaveError(error),
  });
}
