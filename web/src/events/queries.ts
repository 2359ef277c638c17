/** Queries for events. */
import { defineQuery, useInfiniteQuery, useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, events } from "@/api/client";
import { takeEmbeddedResponse, takePlaceholder } from "@/api/embeddedResponses";
import type { components, paths } from "@/api/types/events";
import { useIsPainted } from "@/kit/frames";

export type Event = components["schemas"]["EventView"];
export type Filters = NonNullable<paths["/search"]["get"]["parameters"]["query"]>;
export type SearchPage = paths["/search"]["get"]["responses"][200]["content"]["application/json"];

const PAGE_SIZE = 20;

/** Searches events with cursor pagination. The search reruns when the filters change. */
export function useSearch(filters: () => Filters, enabled = () => true) {
  const withLimit = (params: Filters) => ({ limit: PAGE_SIZE, ...params });
  const embedded = (take: typeof takePlaceholder) => {
    const page = take<SearchPage>("/api/events/search", withLimit(filters()));
    return page && { pages: [page], pageParams: [""] };
  };
  return useInfiniteQuery({
    key: () => ["events", "search", filters()],
    query: ({ pageParam, signal, entry }) => {
      // Read the filters from the query key, because they can change during a multi-page refetch.
      const query = { ...withLimit(entry.key.at(-1) as Filters), cursor: pageParam || undefined };
      return body(events.GET("/search", { params: { query }, signal }));
    },
    initialData: () => embedded(takeEmbeddedResponse),
    placeholderData: () => embedded(takePlaceholder),
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    enabled,
  });
}

/** Queries an event. The query is disabled while the ID is empty. */
export function useEvent(id: () => string) {
  return useQuery({
    key: () => eventKey(id()),
    query: () => fetchEvent(id()),
    initialData: () => takeEmbeddedResponse<Event>(`/api/events/${id()}`),
    enabled: () => id() !== "",
  });
}

export function eventKey(id: string) {
  return ["events", id];
}

export function fetchEvent(id: string): Promise<Event> {
  return body(events.GET("/{event_id}", { params: { path: { event_id: id } } }));
}

/** Queries all event tags, grouped by category. */
export function useTags() {
  return useQuery({
    key: ["events", "tags"],
    query: () => body(events.GET("/tags")),
    staleTime: Infinity,
  });
}

/** Provides the music genres, or `undefined` while they load. All cards share this one query. */
export const useGenres = defineQuery(() => {
  const { data } = useTags();
  const genres = computed(
    () => data.value?.find(({ category }) => category === "MusicStyle")?.tags,
  );
  return { genres };
});

/** Returns the names of the cities that have the most upcoming events. */
export function useCities() {
  const { data } = useQuery({
    key: ["events", "cities"],
    async query() {
      const query = { facets: "cities", limit: 1 };
      const { facets } = await body(events.GET("/search", { params: { query } }));
      // The service omits facets under load. A failed query runs again when it is next needed.
      if (!facets?.cities) throw new Error("the response has no cities");
      return facets.cities.map(({ value }) => value);
    },
    enabled: useIsPainted(),
    staleTime: Infinity,
  });
  return computed(() => data.value ?? []);
}
