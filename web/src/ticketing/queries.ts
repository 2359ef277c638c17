/** Queries for ticket types and for the signed-in user's tickets and orders. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { takeEmbeddedResponse, takePlaceholder } from "@/api/embeddedResponses";
import type { components } from "@/api/types/ticketing";
import { soldCount } from "@/ticketing/soldCount";
import { useZones } from "@/ticketing/tables/zones";
import { isPaid } from "@/ticketing/ticketStatus";
import type { Order, Ticket, TicketType } from "@/ticketing/types";
import { userId } from "@/users/session";

type SaleTerms = components["schemas"]["EventView"];

const MAX_LISTED = 1_000;
const EVENTS_PER_PAGE = 10;

/** Queries the ticket types of an event. */
export function useTicketTypes(eventId: () => string) {
  const path = () => `/api/ticketing/events/${eventId()}/ticket-types`;
  return useQuery({
    key: () => ["ticketing", "types", eventId()],
    query: () =>
      body(
        ticketing.GET("/events/{event_id}/ticket-types", {
          params: { path: { event_id: eventId() } },
        }),
      ),
    initialData: () => takeEmbeddedResponse<TicketType[]>(path()),
    placeholderData: () => takePlaceholder<TicketType[]>(path()),
    enabled: () => eventId() !== "",
  });
}

/** Queries an event's refund policy and whether its sales are stopped. */
export function useSaleTerms(eventId: () => string) {
  return useQuery({
    key: () => ["ticketing", "sale terms", eventId()],
    query: () =>
      body(ticketing.GET("/events/{event_id}", { params: { path: { event_id: eventId() } } })),
    initialData: () => takeEmbeddedResponse<SaleTerms>(`/api/ticketing/events/${eventId()}`),
    enabled: () => eventId() !== "",
  });
}

/** Returns `sold(typeId?)`, which counts an event's paid tickets of one type or of all types. */
export function useSoldCount(eventId: () => string) {
  const { data, refetch } = useTicketTypes(eventId);
  const terms = useSaleTerms(eventId);
  const zones = useZones(() => (terms.data.value?.hasTables ? eventId() : ""));
  const tableGuests = () =>
    (zones.data.value ?? []).reduce((sum, { bookedGuests }) => sum + bookedGuests, 0);
  const sold = (typeId?: string) =>
    (data.value ?? [])
      .filter(({ id }) => typeId === undefined || id === typeId)
      .reduce((sum, type) => sum + soldCount(type), typeId === undefined ? tableGuests() : 0);
  return { sold, refetch };
}

type EventStatus = "PUBLISHED" | "COMPLETED" | "CANCELLED";

/**
 * Queries the IDs of events the user has tickets for: published ones soonest first, others latest
 * first.
 */
export function useTicketedEvents(status: EventStatus) {
  return useInfiniteQuery({
    key: () => ticketedEventsKey(status),
    query: ({ pageParam }) => fetchTicketedEvents(status, pageParam),
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.items.length : null),
  });
}

/** Queries the user's tickets for an event, most recently bought first. */
export function useTickets(eventId: () => string) {
  return useQuery({
    key: () => ticketsKey(eventId()),
    query: () => fetchTickets(eventId()),
  });
}

/** Queries the IDs of events for which all of the user's tickets were refunded or cancelled. */
export function useRefundedEvents() {
  return useQuery({
    key: () => ["ticketing", "returned", userId.value],
    query: async () => {
      const tickets = (await fetchTickets()).filter(isPaid);
      const isRefunded = ({ status, isDisputed, resaleStatus }: Ticket) =>
        !isDisputed &&
        resaleStatus !== "listed" &&
        ["REFUNDED", "CANCELLED"].includes(status.value);
      const activeEventIds = new Set(
        tickets.filter((ticket) => !isRefunded(ticket)).map(({ eventId }) => eventId),
      );
      const refundedEventIds = tickets.filter(isRefunded).map(({ eventId }) => eventId);
      return [...new Set(refundedEventIds)].filter((id) => !activeEventIds.has(id));
    },
  });
}

/** Queries the user's orders with a delayed payment, whose tickets are held until it arrives. */
export function useProcessingOrders() {
  return useQuery({
    key: () => ["ticketing", "slow", userId.value],
    query: async () => {
      const unpaid = (await fetchTickets()).filter(
        ({ status }) => status.value === "PENDING_PAYMENT",
      );
      const ids = new Set(unpaid.map(({ orderId }) => orderId));
      const orders = await Promise.all([...ids].map(fetchOrder));
      return orders.filter(({ isProcessing }) => isProcessing);
    },
  });
}

export function ticketedEventsKey(status: EventStatus) {
  return ["ticketing", "nights", userId.value, status];
}

export function ticketsKey(eventId: string) {
  return ["ticketing", "tickets", userId.value, eventId];
}

export function fetchTicketedEvents(status: EventStatus, offset = 0) {
  const order = status === "PUBLISHED" ? "asc" : "desc";
  const query = { status, order, limit: EVENTS_PER_PAGE, offset } as const;
  const path = { user_id: userId.value };
  return body(ticketing.GET("/users/{user_id}/events", { params: { path, query } }));
}

/**
 * Fetches the user's tickets for an event in any status, or the latest page if no event is given.
 */
export async function fetchTickets(eventId?: string): Promise<Ticket[]> {
  const tickets: Ticket[] = [];
  for (;;) {
    const query = { eventId, offset: tickets.length || undefined };
    const params = { path: { user_id: userId.value }, query };
    const { items, hasMore } = await body(ticketing.GET("/users/{user_id}/tickets", { params }));
    tickets.push(...items);
    if (!eventId || !hasMore || tickets.length >= MAX_LISTED) return tickets;
  }
}

export function fetchOrder(orderId: string): Promise<Order> {
  return body(ticketing.GET("/orders/{order_id}", { params: { path: { order_id: orderId } } }));
}

export function useOrder(id: string) {
  return useQuery({ key: ["ticketing", "orders", id], query: () => fetchOrder(id), staleTime: 0 });
}
