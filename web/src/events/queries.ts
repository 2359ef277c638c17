/** Reading events. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, events } from "@/api/client";
import { earlyAnswer } from "@/api/early";
import type { components, operations } from "@/api/types/events";

export type Event = components["schemas"]["EventView"];
/** What a search can be narrowed down by, with how many events each would leave. */
export type Facets = Record<string, components["schemas"]["FacetValue"][]>;
export type Filters = NonNullable<operations["SearchSearch"]["parameters"]["query"]>;
type Page = operations["SearchSearch"]["responses"][200]["content"]["application/json"];

const PAGE = 20;

/** What a search finds, part by part; `filters` may change, and it may have to wait. */
export function useSearch(filters: () => Filters, enabled = () => true) {
  const asked = (by: Filters) => ({ limit: PAGE, ...by });
  return useInfiniteQuery({
    key: () => ["events", "search", filters()],
    query: ({ pageParam, signal, entry }) => {
      // By the key: a refetch of several pages may outlast what is asked for.
      const query = { ...asked(entry.key.at(-1) as Filters), cursor: pageParam || undefined };
      return body(events.GET("/search", { params: { query }, signal }));
    },
    initialData: () => {
      const page = earlyAnswer<Page>("/api/events/search", asked(filters()));
      return page && { pages: [page], pageParams: [""] };
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    enabled,
  });
}

/** One event, by an id that may change. */
export function useEvent(id: () => string) {
  return useQuery({
    key: () => eventKey(id()),
    query: () => eventOf(id()),
    initialData: () => earlyAnswer<Event>(`/api/events/${id()}`),
    enabled: () => id() !== "",
  });
}

export function eventKey(id: string) {
  return ["events", id];
}

export function eventOf(id: string): Promise<Event> {
  return body(events.GET("/{event_id}", { params: { path: { event_id: id } } }));
}

/** Every tag that there is, by category. */
export function useTags() {
  return useQuery({
    key: ["events", "tags"],
    query: () => body(events.GET("/tags")),
    staleTime: Infinity,
  });
}

/** Names of the cities in which there are events. */
export function useCities() {
  const { data } = useQuery({
    key: ["events", "cities"],
    query: () => body(events.GET("/search", { params: { query: { facets: "cities", limit: 1 } } })),
    staleTime: Infinity,
  });
  return computed(() => data.value?.facets?.cities?.map(({ value }) => value) ?? []);
}

/** Returns where something is: its place and city. */
export function place({ location }: Event): string {
  return [location?.name, location?.city].filter(Boolean).join(", ");
}
