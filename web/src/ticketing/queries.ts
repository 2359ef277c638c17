/** Reading what is sold, and what the signed-in user has bought. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { isPaid } from "@/ticketing/states";
import { userId } from "@/users/session";

export type TicketType = components["schemas"]["TicketTypeView"];
export type Ticket = components["schemas"]["TicketView"];
export type Order = components["schemas"]["OrderView"];

const MAX_LISTED = 1_000;
const NIGHTS = 10;

/** What is sold for an event. */
export function useTicketTypes(eventId: () => string) {
  return useQuery({
    key: () => ["ticketing", "types", eventId()],
    query: () =>
      body(
        ticketing.GET("/events/{event_id}/ticket-types", {
          params: { path: { event_id: eventId() } },
        }),
      ),
    enabled: () => eventId() !== "",
  });
}

/** How many tickets of an event are paid, of one type or of all. */
export function useSold(eventId: () => string) {
  const { data, refetch } = useTicketTypes(eventId);
  const sold = (typeId?: string) =>
    (data.value ?? [])
      .filter(({ id }) => typeId === undefined || id === typeId)
      // Those that wait for their payment count as sold there.
      .reduce((sum, type) => sum + type.soldQuantity - type.heldQuantity, 0);
  return { sold, refetch };
}

type NightStatus = "PUBLISHED" | "COMPLETED" | "CANCELLED";

/** Ids of the events that the user has tickets of, the first first; past ones the other way round. */
export function useNights(status: NightStatus) {
  return useInfiniteQuery({
    key: () => nightsKey(status),
    query: ({ pageParam }) => nightsOf(status, pageParam),
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.items.length : null),
  });
}

/** The user's tickets of an event, the last bought first. */
export function useTickets(eventId: () => string) {
  return useQuery({
    key: () => ticketsKey(eventId()),
    query: () => ticketsOf(eventId()),
  });
}

/** Ids of the events whose tickets were all paid back to the user. */
export function useReturnedNights() {
  return useQuery({
    key: () => ["ticketing", "returned", userId.value],
    query: async () => {
      const tickets = (await ticketsOf()).filter(isPaid);
      const isBack = ({ status, isDisputed }: Ticket) =>
        !isDisputed && ["REFUNDED", "CANCELLED"].includes(status.value);
      const good = new Set(tickets.filter((one) => !isBack(one)).map(({ eventId }) => eventId));
      const back = tickets.filter(isBack).map(({ eventId }) => eventId);
      return [...new Set(back)].filter((id) => !good.has(id));
    },
  });
}

/** Orders whose payment takes some days: their tickets are kept, and not there yet. */
export function useSlowOrders() {
  return useQuery({
    key: () => ["ticketing", "slow", userId.value],
    query: async () => {
      const unpaid = (await ticketsOf()).filter(({ status }) => status.value === "PENDING_PAYMENT");
      const ids = new Set(unpaid.map(({ orderId }) => orderId));
      const orders = await Promise.all([...ids].map(order));
      return orders.filter(({ isProcessing }) => isProcessing);
    },
  });
}

export function nightsKey(status: NightStatus) {
  return ["ticketing", "nights", userId.value, status];
}

export function ticketsKey(eventId: string) {
  return ["ticketing", "tickets", userId.value, eventId];
}

export function nightsOf(status: NightStatus, offset = 0) {
  const order = status === "PUBLISHED" ? "asc" : "desc";
  const query = { status, order, limit: NIGHTS, offset } as const;
  const path = { user_id: userId.value };
  return body(ticketing.GET("/users/{user_id}/events", { params: { path, query } }));
}

/** Returns the user's tickets of an event, those given up among them; without one, the latest. */
export async function ticketsOf(eventId?: string): Promise<Ticket[]> {
  const found: Ticket[] = [];
  for (;;) {
    const query = { eventId, offset: found.length || undefined };
    const params = { path: { user_id: userId.value }, query };
    const { items, hasMore } = await body(ticketing.GET("/users/{user_id}/tickets", { params }));
    found.push(...items);
    if (!eventId || !hasMore || found.length >= MAX_LISTED) return found;
  }
}

export function order(orderId: string): Promise<Order> {
  return body(ticketing.GET("/orders/{order_id}", { params: { path: { order_id: orderId } } }));
}
