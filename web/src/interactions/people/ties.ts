/** Whom the signed-in user follows and blocks: asked for one person each, and changed here at once. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { body, interactions, queuedForUser } from "@/api/client";
import { useOptimisticUpdate } from "@/api/optimistic";
import { passIfDone } from "@/interactions/refusals";
import { userId } from "@/users/session";

type Tie = "follows" | "blocks";

const key = (tie: Tie, otherId: string) => ["users", userId.value, tie, otherId];
const path = (otherId: string) => ({ user_id: userId.value, other_id: otherId });

async function isTied(tie: Tie, otherId: string): Promise<boolean> {
  const params = { path: path(otherId) };
  if (tie === "blocks") {
    const found = await body(interactions.GET("/users/{user_id}/blocks/{other_id}", { params }));
    return found.isBlocking;
  }
  const found = await body(interactions.GET("/users/{user_id}/following/{other_id}", { params }));
  return found.isFollowing;
}

function change(tie: Tie, otherId: string, wanted: boolean) {
  const params = { path: path(otherId) };
  if (tie === "blocks") {
    return wanted
      ? body(interactions.PUT("/users/{user_id}/blocks/{other_id}", { params }))
      : body(interactions.DELETE("/users/{user_id}/blocks/{other_id}", { params }));
  }
  return wanted
    ? body(
        interactions.POST("/users/{user_id}/following", {
          params: { path: { user_id: userId.value } },
          body: { followedId: otherId },
        }),
      )
    : body(interactions.DELETE("/users/{user_id}/following/{other_id}", { params }));
}

/** Whether the signed-in user follows or blocks somebody. */
export function useTie(tie: Tie, otherId: () => string) {
  return useQuery({
    key: () => key(tie, otherId()),
    query: () => isTied(tie, otherId()),
    enabled: () => userId.value !== "" && userId.value !== otherId(),
  });
}

/** Follows or blocks somebody, or ends that; shown before the service has answered. */
export function useTieChange(tie: Tie) {
  const cache = useQueryCache();
  return useOptimisticUpdate<boolean, { otherId: string; wanted: boolean }>({
    key: ({ otherId }) => key(tie, otherId),
    apply: (_was, { wanted }) => wanted,
    send: ({ otherId, wanted }) =>
      queuedForUser<unknown>(otherId, () => change(tie, otherId, wanted).catch(passIfDone)),
    onSettled: ({ otherId }) => {
      // A block ends follows both ways.
      if (tie === "blocks") void cache.invalidateQueries({ key: key("follows", otherId) });
      for (const id of [userId.value, otherId]) {
        void cache.invalidateQueries({ key: ["users", id, "followers"] });
        void cache.invalidateQueries({ key: ["users", id, "following"] });
      }
    },
  });
}
