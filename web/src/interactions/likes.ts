/** What the signed-in user likes: read once, and changed here at once. */
import { defineQuery, useQuery, useQueryCache } from "@pinia/colada";
import { body, interactions, queuedForUser } from "@/api/client";
import { useOptimisticUpdate } from "@/api/optimistic";
import { passIfDone } from "@/interactions/refusals";
import { userId } from "@/users/session";

const PAGE = 100;
const MAX_LIKES = 5_000;

const key = () => ["likes", userId.value];

async function everyLike(): Promise<string[]> {
  const found: string[] = [];
  for (let hasMore = true; hasMore && found.length < MAX_LIKES;) {
    const params = {
      path: { user_id: userId.value },
      query: { limit: PAGE, offset: found.length },
    };
    const page = await body(interactions.GET("/users/{user_id}/likes", { params }));
    found.push(...page.items);
    hasMore = page.hasMore;
  }
  return found;
}

/** The ids of all liked events. */
export const useLikes = defineQuery(() =>
  useQuery({ key, query: everyLike, enabled: () => userId.value !== "" }),
);

/** Likes an event, or takes that back; shown before the service has answered. */
export function useLikeToggle() {
  const cache = useQueryCache();
  return useOptimisticUpdate<string[], { eventId: string; liked: boolean }>({
    key,
    isCostly: true,
    apply: (likes = [], { eventId, liked }) => {
      const others = likes.filter((id) => id !== eventId);
      return liked ? [...others, eventId] : others;
    },
    send: ({ eventId, liked }) => {
      const path = { event_id: eventId, user_id: userId.value };
      return queuedForUser<unknown>(eventId, () =>
        liked
          ? body(interactions.POST("/events/{event_id}/likes", { params: { path } })).catch(
              passIfDone,
            )
          : body(
              interactions.DELETE("/events/{event_id}/likes/{user_id}", { params: { path } }),
            ).catch(passIfDone),
      );
    },
    onSettled: ({ eventId }) => {
      void cache.invalidateQueries({ key: ["users", userId.value, "likes"] }, false);
      cache.invalidateQueries({ key: ["events", eventId, "likes"] }).catch(() => undefined);
    },
  });
}
