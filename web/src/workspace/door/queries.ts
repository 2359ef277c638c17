/** Queries for an event's door: rules, devices, the live view and guests. */
import { useInfiniteQuery, useQuery, useQueryCache, type EntryKey } from "@pinia/colada";
import { onScopeDispose } from "vue";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";

export type DoorRules = Awaited<ReturnType<typeof fetchRules>>;
export type Live = Awaited<ReturnType<typeof fetchLive>>;
export type Device = Live["devices"][number];
export type Guest = components["schemas"]["GuestView"];
export type GuestKind = "guests" | "complimentary-tickets";

const POLL_MS = 5_000;
const PAGE_SIZE = 100;

export const eventParams = (eventId: string) => ({ path: { event_id: eventId } });
export const doorKey = (eventId: string, name: string) => ["ticketing", "door", eventId, name];

function fetchRules(eventId: string) {
  return body(ticketing.GET("/events/{event_id}/door/rules", { params: eventParams(eventId) }));
}

function fetchLive(eventId: string) {
  return body(ticketing.GET("/events/{event_id}/door/live", { params: eventParams(eventId) }));
}

/** Refetches a query every five seconds while the page is visible. */
export function usePolling(key: EntryKey): void {
  const cache = useQueryCache();
  const timer = setInterval(() => {
    // Invalidation cancels a pending fetch, so a slow fetch would never finish.
    if (document.hidden || cache.getEntries({ key }).some(({ pending }) => pending)) return;
    cache.invalidateQueries({ key }).catch(() => undefined);
  }, POLL_MS);
  onScopeDispose(() => clearInterval(timer));
}

export function useDoorRules(eventId: string) {
  return useQuery({ key: doorKey(eventId, "rules"), query: () => fetchRules(eventId) });
}

/** Polls the headcount and the devices. */
export function useLive(eventId: string) {
  const key = doorKey(eventId, "live");
  usePolling(key);
  return useQuery({ key, query: () => fetchLive(eventId), staleTime: 0 });
}

export function useScans(eventId: string, selection: "conflicts" | "overrides") {
  return useInfiniteQuery({
    key: doorKey(eventId, selection),
    query: ({ pageParam }) => {
      const params = { ...eventParams(eventId), query: { cursor: pageParam || undefined } };
      return body(ticketing.GET(`/events/{event_id}/door/${selection}`, { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

/** Polls the guest list or the complimentary tickets, so that arrivals appear. */
export function useGuests(eventId: string, kind: GuestKind) {
  const key = doorKey(eventId, kind);
  usePolling(key);
  return useInfiniteQuery({
    key,
    query: ({ pageParam }) => {
      const query = { limit: PAGE_SIZE, cursor: pageParam || undefined };
      const params = { ...eventParams(eventId), query };
      return body(ticketing.GET(`/events/{event_id}/${kind}`, { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

/** Returns a function that refetches all ticketing data, because guests also change the stock. */
export function useRefresh(): () => void {
  const cache = useQueryCache();
  return () => void cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
}
