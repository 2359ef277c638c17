/** Caches the tickets for ongoing and upcoming events in user storage, for offline use. */
import { setInfiniteQueryData, useQueryCache, type EntryKey } from "@pinia/colada";
import { eventKey } from "@/events/queries";
import { setUserItem, getUserItem } from "@/kit/userStorage";
import { deviceOrders, rememberOrder } from "@/ticketing/guest-checkout/deviceOrders";
import {
  ticketedEventsKey,
  fetchTicketedEvents,
  ticketsKey,
  fetchTickets,
} from "@/ticketing/queries";
import { eventCopyKey, fetchBookedEvent } from "@/ticketing/tickets/bookedEvent";
import { ongoingKey, fetchOngoingIds } from "@/ticketing/tickets/ongoing";
import type { Ticket } from "@/ticketing/types";
import { userId } from "@/users/session";

interface TicketCache {
  /** When the tickets were fetched, as an ISO timestamp. */
  fetchedAt: string;
  /** The first page of event IDs for each event status. */
  lists: Record<(typeof LISTS)[number], Awaited<ReturnType<typeof fetchTicketedEvents>>>;
  /** The event and ticket data, as pairs of query key and value. */
  entries: [EntryKey, unknown][];
}

const STORAGE_KEY = "tickets";
const LISTS = ["PUBLISHED", "COMPLETED"] as const;

/** Fetches the tickets for ongoing and upcoming events and replaces the offline cache. */
export async function cacheTickets(): Promise<void> {
  const owner = userId.value;
  if (!owner) return;
  const fetchedAt = new Date().toISOString();
  const [upcoming, past] = await Promise.all([
    fetchTicketedEvents("PUBLISHED"),
    fetchTicketedEvents("COMPLETED"),
  ]);
  const ongoing = await fetchOngoingIds(past.items);
  const eventEntries = await Promise.all([...ongoing, ...upcoming.items].map(fetchEntries));
  // Store nothing if the user signed out during the requests.
  if (userId.value !== owner) return;
  const lists = { PUBLISHED: upcoming, COMPLETED: past };
  const entries = [
    [ongoingKey(past.items), ongoing] as [EntryKey, unknown],
    ...eventEntries.flat(),
  ];
  setUserItem(STORAGE_KEY, { fetchedAt, lists, entries } satisfies TicketCache);
}

/** Refreshes the offline cache if it contains the event. Liked events send notifications too. */
export async function refreshCachedTickets(eventId: string): Promise<void> {
  if (JSON.stringify(getUserItem<TicketCache>(STORAGE_KEY)).includes(eventId)) await cacheTickets();
}

/** Refreshes the offline cache if it lacks a ticket's code, for example just after payment. */
export async function ensureTicketCached(code: string): Promise<void> {
  if (!JSON.stringify(getUserItem<TicketCache>(STORAGE_KEY)).includes(code)) await cacheTickets();
}

/** Removes a listed or transferred ticket's code from the offline cache, without a request. */
export function dropCachedCode(ticketId: string): void {
  for (const order of deviceOrders.value) {
    const ticket = order.copy?.tickets.find(({ id }) => id === ticketId);
    if (ticket && delete ticket.code) rememberOrder(order);
  }
  const stored = getUserItem<TicketCache>(STORAGE_KEY);
  if (!stored) return;
  for (const [, data] of stored.entries) {
    const ticket = Array.isArray(data) && (data as Ticket[]).find(({ id }) => id === ticketId);
    if (ticket) Object.assign(ticket, { code: undefined, shortCode: undefined });
  }
  setUserItem(STORAGE_KEY, stored);
}

async function fetchEntries(id: string): Promise<TicketCache["entries"]> {
  const [event, tickets] = await Promise.all([fetchBookedEvent(id), fetchTickets(id)]);
  return [
    // The event page reads `eventKey`, so a hidden event must not be stored under that key.
    [event && !event.isHidden ? eventKey(id) : eventCopyKey(id), event],
    [ticketsKey(id), tickets],
  ];
}

/**
 * Seeds the query cache with offline tickets. Returns their fetch time, or "" if there are none.
 */
export function useCachedTickets(): string {
  const cache = useQueryCache();
  const stored = getUserItem<TicketCache>(STORAGE_KEY);
  if (!stored) return "";
  const isMissing = (key: EntryKey) => cache.getQueryData(key) === undefined;
  // Mark the seeded entries as stale, so that they are still refetched.
  const markStale = (key: EntryKey) => void cache.invalidateQueries({ key, exact: true }, false);
  for (const status of LISTS) {
    const key = ticketedEventsKey(status);
    if (!isMissing(key)) continue;
    setInfiniteQueryData(cache, key, { pages: [stored.lists[status]], pageParams: [0] });
    markStale(key);
  }
  for (const [key, data] of stored.entries) {
    if (!isMissing(key)) continue;
    cache.setQueryData(key, data);
    markStale(key);
  }
  return stored.fetchedAt;
}
