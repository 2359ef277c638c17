/** Paginated user lists: followers, followed users, and an event's likes and attendees. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import type { components } from "@/api/types/interactions";
import { userId } from "@/users/session";

type Page = components["schemas"]["PersonList"];
type PageParams = { limit: number; offset: number };

const PAGE_SIZE = 20;

function useUserList(key: () => string[], fetchPage: (query: PageParams) => Promise<Page>) {
  const list = useInfiniteQuery({
    key,
    query: ({ pageParam: offset }): Promise<Page> => fetchPage({ limit: PAGE_SIZE, offset }),
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  });
  const pages = computed(() => list.data.value?.pages ?? []);
  return {
    list,
    users: computed(() => uniqueItems(list.data.value, (person) => person.userId)),
    /** The number of users, including those hidden by their privacy settings. */
    total: computed(() => pages.value[0]?.totalItems ?? 0),
    hidden: computed(() => pages.value[0]?.hidden ?? 0),
  };
}

export type UserList = ReturnType<typeof useUserList>;

export function useFollowers(id: () => string): UserList {
  return useUserList(
    () => ["users", id(), "followers"],
    (query) => {
      const params = { path: { user_id: id() }, query };
      return body(interactions.GET("/users/{user_id}/followers", { params }));
    },
  );
}

export function useFollowing(id: () => string): UserList {
  return useUserList(
    () => ["users", id(), "following"],
    (query) => {
      const params = { path: { user_id: id() }, query };
      return body(interactions.GET("/users/{user_id}/following", { params }));
    },
  );
}

export function useLikers(eventId: () => string): UserList {
  return useUserList(
    () => ["events", eventId(), "likes"],
    (query) => {
      const params = { path: { event_id: eventId() }, query };
      return body(interactions.GET("/events/{event_id}/likes", { params }));
    },
  );
}

/** Queries an event's ticket holders, listing users that the signed-in user follows first. */
export function useParticipants(eventId: () => string): UserList {
  return useUserList(
    () => ["events", eventId(), "guests", userId.value],
    (query) => {
      const params = { path: { event_id: eventId() }, query };
      return body(interactions.GET("/events/{event_id}/participants", { params }));
    },
  );
}
