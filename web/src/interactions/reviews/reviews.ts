/** Queries and mutations for reviews and organizers' replies. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import type { components } from "@/api/types/interactions";
import type { Rating } from "@/interactions/ratings";
import { userId } from "@/users/session";

export type Review = components["schemas"]["ReviewView"];
/** Selects the reviews of one event, or of all events of an organization. */
export type ReviewTarget = { eventId: string } | { organizationId: string };

const PAGE_SIZE = 10;

function keyOf(reviewed: ReviewTarget): string[] {
  return "eventId" in reviewed
    ? ["events", reviewed.eventId, "reviews"]
    : ["users", reviewed.organizationId, "reviews"];
}

/** Queries reviews, newest first, optionally filtered by star rating. */
export function useReviews(reviewed: () => ReviewTarget, rating: () => Rating | null = () => null) {
  const list = useInfiniteQuery({
    key: () => [...keyOf(reviewed()), rating() ?? "all"],
    query: ({ pageParam: offset, entry }) => {
      // Read the rating from the query key, because it can change during a multi-page refetch.
      const ratingFilter = entry.key.at(-1) as Rating | "all";
      const query = {
        limit: PAGE_SIZE,
        offset,
        rating: ratingFilter === "all" ? undefined : (`${ratingFilter}` as const),
      };
      const target = reviewed();
      return "eventId" in target
        ? body(
            interactions.GET("/events/{event_id}/reviews", {
              params: { path: { event_id: target.eventId }, query },
            }),
          )
        : body(
            interactions.GET("/organizations/{organization_id}/reviews", {
              params: { path: { organization_id: target.organizationId }, query },
            }),
          );
    },
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  });
  const pages = computed(() => list.data.value?.pages ?? []);
  return {
    list,
    reviews: computed(() => uniqueItems(list.data.value, ({ id }) => id)),
    statistics: computed(() => pages.value[0]),
  };
}

/** Queries whether the signed-in user attended an event, and the user's review if there is one. */
export function useOwnReview(eventId: () => string) {
  return useQuery({
    key: () => ["events", eventId(), "reviews", "own", userId.value],
    query: async () => {
      const params = { path: { user_id: userId.value, event_id: eventId() } };
      const participation = await body(
        interactions.GET("/users/{user_id}/participations/{event_id}", { params }),
      );
      const review = participation.hasReviewed
        ? await body(interactions.GET("/users/{user_id}/reviews/{event_id}", { params }))
        : null;
      return { hasAttended: participation.hasParticipated, review };
    },
    enabled: () => userId.value !== "",
  });
}

/** Wraps a write to a review or reply in a mutation that refetches all review queries. */
export function useReviewChange<Variables = void>(
  change: (variables: Variables) => Promise<unknown>,
) {
  const cache = useQueryCache();
  return useMutation({
    mutation: change,
    // A failed refetch must not mark the mutation as failed.
    onSuccess: () =>
      cache
        .invalidateQueries({ predicate: ({ key }) => key.includes("reviews") })
        .catch(() => undefined),
  });
}
