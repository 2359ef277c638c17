/** Queries for the event editor's initial data and suggestions. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, events, users } from "@/api/client";
import { fetchRefundPolicy, fetchTicketTypes } from "@/events/editor/saving/requests";
import type { EditorData } from "@/events/editor/saving/saving";
import { organizerId } from "@/teams/acting";

const MAX_RESULTS = 8;

/**
 * Loads an event for editing. Bypasses the cache, because saving a stale copy would lose changes.
 */
export function useEditorData(id: () => string) {
  const instanceId = crypto.randomUUID();
  return useQuery({
    key: () => ["events", id(), "editor", instanceId],
    query: async (): Promise<EditorData> => {
      const params = { path: { event_id: id() } };
      const event = await body(events.GET("/{event_id}", { params }));
      const [types, refundPolicy] = await Promise.all([
        fetchTicketTypes(id()),
        fetchRefundPolicy(id()),
      ]);
      return { event, types, refundPolicy };
    },
    enabled: () => id() !== "",
    staleTime: Infinity,
    gcTime: 0,
  });
}

/** The organization's own events, the latest first. */
export function usePreviousEvents() {
  return useInfiniteQuery({
    key: () => ["events", "search", "own", organizerId.value],
    query: ({ pageParam }) => {
      const query = {
        organizationId: organizerId.value,
        sortBy: "date" as const,
        sortOrder: "desc" as const,
        limit: 20,
        cursor: pageParam || undefined,
      };
      return body(events.GET("/search", { params: { query } }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

/** Searches organizations by name prefix. */
export function useOrganizations(name: () => string) {
  return useQuery({
    key: () => ["users", "search", "organization", name()],
    query: () => {
      const query = { role: "organization" as const, prefix: name(), limit: MAX_RESULTS };
      return body(users.GET("/search", { params: { query } }));
    },
    enabled: () => name() !== "",
  });
}
