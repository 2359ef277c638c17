/** Queries for an event's box office: door prices, shifts and voids. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { doorKey, eventParams, usePolling } from "@/workspace/door/queries";

export type DoorPrices = components["schemas"]["DoorPricesView"];
export type Shift = components["schemas"]["ShiftView"];
export type ShiftEntry = components["schemas"]["ShiftEntryView"];

const PAGE_SIZE = 100;

export function useDoorPrices(eventId: string) {
  return useQuery({
    key: doorKey(eventId, "door prices"),
    query: () =>
      body(ticketing.GET("/events/{event_id}/box-office/prices", { params: eventParams(eventId) })),
    staleTime: 0,
  });
}

/** Polls the voids that wait for a decision. */
export function usePendingVoids(eventId: string) {
  const key = doorKey(eventId, "voids");
  usePolling(key);
  return useQuery({
    key,
    query: () =>
      body(ticketing.GET("/events/{event_id}/box-office/voids", { params: eventParams(eventId) })),
    staleTime: 0,
  });
}

/** Polls the shifts, so that counts appear. */
export function useShifts(eventId: string) {
  const key = doorKey(eventId, "shifts");
  usePolling(key);
  return useInfiniteQuery({
    key,
    query: ({ pageParam }) => {
      const query = { limit: PAGE_SIZE, cursor: pageParam || undefined };
      const params = { ...eventParams(eventId), query };
      return body(ticketing.GET("/events/{event_id}/box-office/shifts", { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

export function useShiftEntries(eventId: string, shiftId: string) {
  return useInfiniteQuery({
    key: [...doorKey(eventId, "shift entries"), shiftId],
    query: ({ pageParam }) => {
      const query = { limit: PAGE_SIZE, cursor: pageParam || undefined };
      const params = { path: { event_id: eventId, shift_id: shiftId }, query };
      return body(
        ticketing.GET("/events/{event_id}/box-office/shifts/{shift_id}/entries", { params }),
      );
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}
