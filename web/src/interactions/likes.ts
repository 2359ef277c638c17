/** What the signed-in user likes: read once, and changed here at once. */
import { defineQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { body, interactions, queuedForUser } from "@/api/client";
import { passIfDone } from "@/interactions/refusals";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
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

  function show(eventId: string, liked: boolean): void {
    const others = (cache.getQueryData<string[]>(key()) ?? []).filter((id) => id !== eventId);
    cache.setQueryData(key(), liked ? [...others, eventId] : others);
  }

  return useMutation({
    mutation: ({ eventId, liked }: { eventId: string; liked: boolean }) => {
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
    onMutate: ({ eventId, liked }) => {
      show(eventId, liked);
      return { author: userId.value };
    },
    onError: (_error, { eventId, liked }, { author }) => {
      if (author !== userId.value) return;
      show(eventId, !liked);
      tell(t("problem.notSaved"), "bad");
    },
    onSettled: (_data, _error, { eventId }) => {
      void cache.invalidateQueries({ key: ["users", userId.value, "likes"] }, false);
      return cache.invalidateQueries({ key: ["events", eventId, "likes"] });
    },
  });
}
