/**
 * Queries the events that a member likes or has attended. The interactions API returns only IDs.
 */
import { useInfiniteQuery } from "@pinia/colada";
import { body, events, interactions } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { Event } from "@/events/queries";

const PAGE_SIZE = 8;

export type Kind = "likes" | "participations";

async function fetchEventIds(kind: Kind, id: string, offset: number) {
  const params = { path: { user_id: id }, query: { limit: PAGE_SIZE, offset } };
  if (kind === "likes") return body(interactions.GET("/users/{user_id}/likes", { params }));
  const page = await body(interactions.GET("/users/{user_id}/participations", { params }));
  return { ...page, items: page.items.map((participation) => participation.eventId) };
}

/** Fetches an event. Returns `null` if it no longer exists. */
async function fetchEventOrNull(id: string): Promise<Event | null> {
  try {
    return await body(events.GET("/{event_id}", { params: { path: { event_id: id } } }));
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return null;
    throw error;
  }
}

/** Queries a member's events page by page, with the count hidden by privacy settings. */
export function useMemberEvents(kind: Kind, id: () => string) {
  return useInfiniteQuery({
    key: () => ["users", id(), kind],
    query: async ({ pageParam: offset }) => {
      const page = await fetchEventIds(kind, id(), offset);
      const loaded = await Promise.all(page.items.map(fetchEventOrNull));
      return { ...page, items: loaded.filter((event) => event !== null) };
    },
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  });
}
