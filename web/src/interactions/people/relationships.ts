/** Queries and optimistic updates for the signed-in user's follows and blocks. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { body, interactions, queuedForUser } from "@/api/client";
import { useOptimisticUpdate } from "@/api/optimistic";
import { ignoreNoChange } from "@/interactions/errors";
import { userId } from "@/users/session";

type Relationship = "follows" | "blocks";

const key = (relationship: Relationship, otherId: string) => [
  "users",
  userId.value,
  relationship,
  otherId,
];
const path = (otherId: string) => ({ user_id: userId.value, other_id: otherId });

async function fetchRelationship(relationship: Relationship, otherId: string): Promise<boolean> {
  const params = { path: path(otherId) };
  if (relationship === "blocks") {
    const response = await body(interactions.GET("/users/{user_id}/blocks/{other_id}", { params }));
    return response.isBlocking;
  }
  const response = await body(
    interactions.GET("/users/{user_id}/following/{other_id}", { params }),
  );
  return response.isFollowing;
}

function saveRelationship(relationship: Relationship, otherId: string, isActive: boolean) {
  const params = { path: path(otherId) };
  if (relationship === "blocks") {
    return isActive
      ? body(interactions.PUT("/users/{user_id}/blocks/{other_id}", { params }))
      : body(interactions.DELETE("/users/{user_id}/blocks/{other_id}", { params }));
  }
  return isActive
    ? body(
        interactions.POST("/users/{user_id}/following", {
          params: { path: { user_id: userId.value } },
          body: { followedId: otherId },
        }),
      )
    : body(interactions.DELETE("/users/{user_id}/following/{other_id}", { params }));
}

/** Queries whether the signed-in user follows or blocks another user. */
export function useRelationship(relationship: Relationship, otherId: () => string) {
  return useQuery({
    key: () => key(relationship, otherId()),
    query: () => fetchRelationship(relationship, otherId()),
    enabled: () => userId.value !== "" && userId.value !== otherId(),
  });
}

/** Returns a mutation that optimistically adds or removes a follow or a block. */
export function useRelationshipChange(relationship: Relationship) {
  const cache = useQueryCache();
  return useOptimisticUpdate<boolean, { otherId: string; isActive: boolean }>({
    key: ({ otherId }) => key(relationship, otherId),
    apply: (_previous, { isActive }) => isActive,
    send: ({ otherId, isActive }) =>
      queuedForUser<unknown>(otherId, () =>
        saveRelationship(relationship, otherId, isActive).catch(ignoreNoChange),
      ),
    onSettled: ({ otherId }) => {
      // Blocking removes follows in both directions.
      if (relationship === "blocks") void cache.invalidateQueries({ key: key("follows", otherId) });
      for (const id of [userId.value, otherId]) {
        void cache.invalidateQueries({ key: ["users", id, "followers"] });
        void cache.invalidateQueries({ key: ["users", id, "following"] });
      }
    },
  });
}
