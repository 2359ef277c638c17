/** The signed-in user's likes, loaded as one list and updated optimistically. */
import { defineQuery, useQuery, useQueryCache } from "@pinia/colada";
import { body, interactions, queuedForUser } from "@/api/client";
import { useOptimisticUpdate } from "@/api/optimistic";
import { ignoreNoChange } from "@/interactions/errors";
import { userId } from "@/users/session";

const PAGE_SIZE = 100;
const MAX_LIKES = 5_000;

const key = () => ["likes", userId.value];

async function fetchAllLikes(): Promise<string[]> {
  const eventIds: string[] = [];
  for (let hasMore = true; hasMore && eventIds.length < MAX_LIKES;) {
    const params = {
      path: { user_id: userId.value },
      query: { limit: PAGE_SIZE, offset: eventIds.length },
    };
    const page = await body(interactions.GET("/users/{user_id}/likes", { params }));
    eventIds.push(...page.items);
    hasMore = page.hasMore;
  }
  return eventIds;
}

/** The ids of all liked events. */
export const useLikes = defineQuery(() =>
  useQuery({ key, query: fetchAllLikes, enabled: () => userId.value !== "" }),
);

/** Returns a mutation that likes or unlikes an event optimistically. */
export function useLikeToggle() {
  const cache = useQueryCache();
  return useOptimisticUpdate<string[], { eventId: string; liked: boolean }>({
    key,
    isRefetchExpensive: true,
    apply: (likes = [], { eventId, liked }) => {
      const others = likes.filter((id) => id !== eventId);
      return liked ? [...others, eventId] : others;
    },
    send: ({ eventId, liked }) => {
      const path = { event_id: eventId, user_id: userId.value };
      return queuedForUser<unknown>(eventId, () =>
        liked
          ? body(interactions.POST("/events/{event_id}/likes", { params: { path } })).catch(
              ignoreNoChange,
            )
          : body(
              interactions.DELETE("/events/{event_id}/likes/{user_id}", { params: { path } }),
            ).catch(ignoreNoChange),
      );
    },
    onSettled: ({ eventId }) => {
      void cache.invalidateQueries({ key: ["users", userId.value, "likes"] }, false);
      cache.invalidateQueries({ key: ["events", eventId, "likes"] }).catch(() => undefined);
    },
  });
}
