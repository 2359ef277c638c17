/** What the editor begins with and suggests. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, events, users } from "@/api/client";
import type { Start } from "@/events/editor/saving/saving";
import { readTickets } from "@/events/editor/saving/store";
import { loadCities } from "@/events/editor/where/cities";
import { venuesOf } from "@/events/map/spots";
import { useCities, useSearch } from "@/events/queries";
import { quoted } from "@/events/search";
import { userId } from "@/users/session";

const MAX_FOUND = 8;

/** An event as it is saved now: never an earlier copy, which would be saved over it. */
export function useStart(id: () => string) {
  const opening = crypto.randomUUID();
  return useQuery({
    key: () => ["events", id(), "editor", opening],
    query: async (): Promise<Start> => {
      const params = { path: { event_id: id() } };
      const event = await body(events.GET("/{event_id}", { params }));
      return { event, types: await readTickets(id()) };
    },
    enabled: () => id() !== "",
    staleTime: Infinity,
    gcTime: 0,
  });
}

/** The organization's own events, the latest first. */
export function useEarlierEvents() {
  return useInfiniteQuery({
    key: () => ["events", "search", "own", userId.value],
    query: ({ pageParam }) => {
      const query = {
        organizationId: userId.value,
        sortBy: "date" as const,
        sortOrder: "desc" as const,
        limit: 20,
        cursor: pageParam || undefined,
      };
      return body(events.GET("/search", { params: { query } }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}

/** Places of earlier events, each as it was last, with their time zones. */
export function useEarlierPlaces() {
  const { data } = useEarlierEvents();
  return computed(() => {
    const found = (data.value?.pages ?? [])
      .flatMap((page) => page.items)
      .filter(({ location }) => location?.name)
      .map(({ location, timeZone }) => ({ location, timeZone }));
    const names = found.map(({ location }) => location?.name);
    return found.filter(({ location }, index) => names.indexOf(location?.name) === index);
  });
}

/** Places of events in a city, or anywhere if there are none in it, to find one's way on a map by. */
export function useKnownPlaces(city: () => string) {
  const cities = useCities();
  const { data } = useSearch(() => ({
    cities: cities.value.includes(city()) ? [quoted(city())] : undefined,
  }));
  return computed(() => venuesOf(data.value?.pages[0]?.items ?? []));
}

/** The world's larger cities, the largest first; none until they are loaded. */
export function useWorldCities() {
  const { data } = useQuery({ key: ["cities"], query: loadCities, staleTime: Infinity });
  return computed(() => data.value ?? []);
}

/** The time zone at a point, `lat,lon`; nothing for an empty one. */
export function useZoneAt(point: () => string) {
  const { data } = useQuery({
    key: () => ["events", "zone", point()],
    query: async ({ signal }) => {
      // A search for tonight tells whose night it means.
      const query = { near: point(), when: "tonight", limit: 1 };
      return (await body(events.GET("/search", { params: { query }, signal }))).timeZone;
    },
    enabled: () => point() !== "",
    staleTime: Infinity,
  });
  return computed(() => data.value ?? undefined);
}

/** Organizations whose name begins with something. */
export function useOrganizations(name: () => string) {
  return useQuery({
    key: () => ["users", "search", "organization", name()],
    query: () => {
      const query = { role: "organization" as const, prefix: name(), limit: MAX_FOUND };
      return body(users.GET("/search", { params: { query } }));
    },
    enabled: () => name() !== "",
  });
}
