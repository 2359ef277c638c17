/** Lists of people: who follows whom, who likes an event, who goes. */
import { useInfiniteQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, interactions } from "@/api/client";
import { itemsOf } from "@/api/pages";
import type { components } from "@/api/types/interactions";
import { userId } from "@/users/session";

export type Person = components["schemas"]["PersonView"];
type Page = components["schemas"]["PersonList"];
type Window = { limit: number; offset: number };

const PAGE = 20;

function usePeople(key: () => string[], read: (query: Window) => Promise<Page>) {
  const list = useInfiniteQuery({
    key,
    query: ({ pageParam: offset }): Promise<Page> => read({ limit: PAGE, offset }),
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  });
  const pages = computed(() => list.data.value?.pages ?? []);
  return {
    list,
    people: computed(() => itemsOf(list.data.value, (person) => person.userId)),
    /** How many there are, with those who hide it. */
    total: computed(() => pages.value[0]?.totalItems ?? 0),
    hidden: computed(() => pages.value[0]?.hidden ?? 0),
  };
}

export type People = ReturnType<typeof usePeople>;

export function useFollowers(id: () => string): People {
  return usePeople(
    () => ["users", id(), "followers"],
    (query) => {
      const params = { path: { user_id: id() }, query };
      return body(interactions.GET("/users/{user_id}/followers", { params }));
    },
  );
}

export function useFollowing(id: () => string): People {
  return usePeople(
    () => ["users", id(), "following"],
    (query) => {
      const params = { path: { user_id: id() }, query };
      return body(interactions.GET("/users/{user_id}/following", { params }));
    },
  );
}

export function useLikers(eventId: () => string): People {
  return usePeople(
    () => ["events", eventId(), "likes"],
    (query) => {
      const params = { path: { event_id: eventId() }, query };
      return body(interactions.GET("/events/{event_id}/likes", { params }));
    },
  );
}

/** Who has a ticket; those whom the reader follows come first. */
export function useGuests(eventId: () => string): People {
  return usePeople(
    () => ["events", eventId(), "guests", userId.value],
    (query) => {
      const params = { path: { event_id: eventId() }, query };
      return body(interactions.GET("/events/{event_id}/participants", { params }));
    },
  );
}
