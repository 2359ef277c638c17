/** Requests that search, cancel and refund the events of any organization. */
import { useAdminList, type ItemOf } from "@/admin/queries";
import { body, events, ticketing } from "@/api/client";

export type EventFilters = { q?: string; organizerId?: string };
export type AdminEvent = ItemOf<typeof useEventSearch>;

export function useEventSearch(filters: () => EventFilters) {
  return useAdminList("events", filters, (query) =>
    body(events.GET("/admin/events", { params: { query } })),
  );
}

/** Cancels an event, which refunds its buyers. An event that has ended is only refunded. */
export async function refundEvent(
  { eventId, isCancellable }: Pick<AdminEvent, "eventId" | "isCancellable">,
  request: { reason: string; caseId: string; facts?: string; reference?: string },
): Promise<void> {
  const options = { params: { path: { event_id: eventId } }, body: request };
  if (isCancellable) await body(events.POST("/admin/events/{event_id}/cancellation", options));
  else await body(ticketing.POST("/admin/events/{event_id}/refund", options));
}
