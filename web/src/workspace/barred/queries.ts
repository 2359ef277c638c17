/** Queries an organization's barred list, and the tickets of barred people for one event. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { organizerId } from "@/teams/acting";
import { doorKey, eventParams } from "@/workspace/door/queries";

export type Bar = components["schemas"]["BarView"];

export const organizationPath = () => ({ organization_id: organizerId.value });

export function useBars() {
  return useInfiniteQuery({
    key: () => ["ticketing", "bars", organizerId.value],
    query: ({ pageParam }) => {
      const params = { path: organizationPath(), query: { cursor: pageParam || undefined } };
      return body(ticketing.GET("/organizations/{organization_id}/bars", { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

export function useBarredTickets(eventId: string) {
  const params = eventParams(eventId);
  return useQuery({
    key: doorKey(eventId, "barred"),
    query: () => body(ticketing.GET("/events/{event_id}/barred-tickets", { params })),
    staleTime: 0,
  });
}
