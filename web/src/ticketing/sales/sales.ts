/** How the sale of an event goes, and who comes. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { onScopeDispose } from "vue";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { usePushes } from "@/notifications/live";

export type Sales = components["schemas"]["SalesView"];
export type Guest = components["schemas"]["AttendeeView"];

const PAGE = 100;
const REFRESH_MS = 3_000;
const UPDATE_MS = 10_000;
const SALES = ["tickets-sold", "tickets-refunded"];

export function useSales(eventId: string) {
  const params = { path: { event_id: eventId } };
  return useQuery({
    key: ["ticketing", "sales", eventId],
    query: () => body(ticketing.GET("/events/{event_id}/sales", { params })),
  });
}

/** Reads the figures again after a sale or a refund; in a rush, once in ten seconds. */
export function useSalesUpdates(eventId: string): void {
  const cache = useQueryCache();
  let hasChanged = false;
  usePushes(
    ({ data }) =>
      (hasChanged ||= data.metadata?.eventId === eventId && SALES.includes(data.type ?? "")),
  );
  const timer = setInterval(() => {
    const filter = { key: ["ticketing"] };
    // A read that is under way would be cancelled, and a slow one would never end.
    if (!hasChanged || cache.getEntries(filter).some(({ pending }) => pending)) return;
    hasChanged = false;
    cache.invalidateQueries(filter).catch(() => undefined);
  }, UPDATE_MS);
  onScopeDispose(() => clearInterval(timer));
}

/** The guests who have a text in their name, once there is one; without `name`, all. */
export function useGuests(eventId: string, name?: () => string) {
  return useInfiniteQuery({
    key: () => ["ticketing", "guests", eventId, name ? "named" : "all", name?.() ?? ""],
    enabled: () => name?.() !== "",
    query: ({ pageParam: offset, entry, signal }) => {
      const query = { limit: PAGE, offset, name: String(entry.key.at(-1)) || undefined };
      const params = { path: { event_id: eventId }, query };
      return body(ticketing.GET("/events/{event_id}/attendees", { params, signal }));
    },
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.items.length : null),
  });
}

/** Pays everybody back. That happens in the background, so the figures are read again and again. */
export function useRefundOfAll(eventId: string) {
  const params = { path: { event_id: eventId } };
  const cache = useQueryCache();
  const refresh = () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  const timer = setInterval(() => refund.status.value === "success" && refresh(), REFRESH_MS);
  onScopeDispose(() => clearInterval(timer));
  const refund = useMutation({
    mutation: () => body(ticketing.POST("/events/{event_id}/refund", { params })),
    onSuccess: () => tell(t("ticketing.refundBegun")),
    onError: () => tell(t("problem.notSaved"), "bad"),
  });
  return refund;
}

/** Takes one guest's ticket back; the money follows by itself. */
export function useRefund() {
  const cache = useQueryCache();
  return useMutation({
    mutation: ({ orderId, ticketId }: Guest) => {
      const params = { path: { order_id: orderId } };
      const asked = { params, body: { ticketIds: [ticketId] } };
      return body(ticketing.POST("/orders/{order_id}/refund", asked));
    },
    onSuccess: () => tell(t("ticketing.refundOneBegun")),
    // Only the answer may have been lost.
    onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
    onError: () => tell(t("problem.notSaved"), "bad"),
  });
}
