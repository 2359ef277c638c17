/** Merges an order's history from the ticketing and notifications services. */
import { body, notifications, ticketing } from "@/api/client";
import { parseUtc } from "@/kit/time";

export interface TimelineEntry {
  at: string;
  type: string;
  state?: string | null;
  /** The kind of email. */
  kind?: string;
  reason?: string | null;
  amount?: { amount: number; currency: string } | null;
  reference?: string | null;
  ticketId?: string | null;
}

async function fetchEmails(orderId: string): Promise<TimelineEntry[]> {
  const entries: TimelineEntry[] = [];
  let cursor: string | undefined;
  do {
    const params = { path: { order_id: orderId }, query: { cursor } };
    const page = await body(notifications.GET("/admin/orders/{order_id}/emails", { params }));
    entries.push(...page.items);
    cursor = page.nextCursor ?? undefined;
  } while (cursor);
  return entries;
}

/** Returns all entries, oldest first. If only the emails cannot be loaded, `lacksEmails` is set. */
export async function fetchTimeline(orderId: string) {
  const params = { path: { order_id: orderId } };
  const [timeline, emails] = await Promise.all([
    body(ticketing.GET("/admin/orders/{order_id}/timeline", { params })),
    fetchEmails(orderId).catch(() => undefined),
  ]);
  const entries: TimelineEntry[] = [...timeline.items, ...(emails ?? [])];
  entries.sort((first, second) => parseUtc(first.at).getTime() - parseUtc(second.at).getTime());
  return { entries, lacksEmails: !emails };
}
