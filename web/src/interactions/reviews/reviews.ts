/** Reading and writing reviews, and the organizations' answers. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { itemsOf } from "@/api/pages";
import type { components } from "@/api/types/interactions";
import type { Rating } from "@/interactions/ratings";
import { userId } from "@/users/session";

export type Review = components["schemas"]["ReviewView"];
/** Whose reviews are meant: those of one event, or of all events of an organization. */
export type Reviewed = { eventId: string } | { organizationId: string };

const PAGE = 10;

function keyOf(reviewed: Reviewed): string[] {
  return "eventId" in reviewed
    ? ["events", reviewed.eventId, "reviews"]
    : ["users", reviewed.organizationId, "reviews"];
}

/** Reviews, newest first, of one rating or of all. */
export function useReviews(reviewed: () => Reviewed, rating: () => Rating | null = () => null) {
  const list = useInfiniteQuery({
    key: () => [...keyOf(reviewed()), rating() ?? "all"],
    query: ({ pageParam: offset, entry }) => {
      // By the key: a refetch of several pages may outlast what is asked for.
      const only = entry.key.at(-1) as Rating | "all";
      const query = {
        limit: PAGE,
        offset,
        rating: only === "all" ? undefined : (`${only}` as const),
      };
      const what = reviewed();
      return "eventId" in what
        ? body(
            interactions.GET("/events/{event_id}/reviews", {
              params: { path: { event_id: what.eventId }, query },
            }),
          )
        : body(
            interactions.GET("/organizations/{organization_id}/reviews", {
              params: { path: { organization_id: what.organizationId }, query },
            }),
          );
    },
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  });
  const pages = computed(() => list.data.value?.pages ?? []);
  return {
    list,
    reviews: computed(() => itemsOf(list.data.value, ({ id }) => id)),
    statistics: computed(() => pages.value[0]),
  };
}

/** The reader's part in an event: whether they were there, and their review if they wrote one. */
export function useOwnReview(eventId: () => string) {
  return useQuery({
    key: () => ["events", eventId(), "reviews", "own", userId.value],
    query: async () => {
      const params = { path: { user_id: userId.value, event_id: eventId() } };
      const night = await body(
        interactions.GET("/users/{user_id}/participations/{event_id}", { params }),
      );
      const review = night.hasReviewed
        ? await body(interactions.GET("/users/{user_id}/reviews/{event_id}", { params }))
        : null;
      return { wasThere: night.hasParticipated, review };
    },
    enabled: () => userId.value !== "",
  });
}

/** Saves or removes a review or an answer; wherever reviews are shown, they are read again. */
export function useReviewChange<Asked = void>(change: (asked: Asked) => Promise<unknown>) {
  const cache = useQueryCache();
  return useMutation({
    mutation: change,
    // A read that fails does not make the change fail.
    onSuccess: () =>
      cache
        .invalidateQueries({ predicate: ({ key }) => key.includes("reviews") })
        .catch(() => undefined),
  });
}
