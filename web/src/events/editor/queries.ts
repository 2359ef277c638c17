/** Queries for the event editor's initial data and suggestions. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, events, users } from "@/api/client";
import { fetchTicketTypes } from "@/events/editor/saving/requests";
import type { EditorData } from "@/events/editor/saving/saving";
import { loadCities } from "@/events/editor/venue/cities";
import { venuesOf } from "@/events/map/spots";
import { useCities, useSearch } from "@/events/queries";
import { quoteListValue } from "@/events/search";
import { userId } from "@/users/session";

const MAX_RESULTS = 8;

/**
 * Loads an event for editing. Bypasses the cache, because saving a stale copy would lose changes.
 */
export function useEditorData(id: () => string) {
  const instanceId = crypto.randomUUID();
  return useQuery({
    key: () => ["events", id(), "editor", instanceId],
    query: async (): Promise<EditorData> => {
      const params = { path: { event_id: id() } };
      const event = await body(events.GET("/{event_id}", { params }));
      return { event, types: await fetchTicketTypes(id()) };
    },
    enabled: () => id() !== "",
    staleTime: Infinity,
    gcTime: 0,
  });
}

/** The organization's own events, the latest first. */
export function usePreviousEvents() {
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

/** Returns the venues of the organization's events, each with its latest address and time zone. */
export function usePreviousVenues() {
  const { data } = usePreviousEvents();
  return computed(() => {
    const venues = (data.value?.pages ?? [])
      .flatMap((page) => page.items)
      .filter(({ location }) => location?.name)
      .map(({ location, timeZone }) => ({ location, timeZone }));
    const names = venues.map(({ location }) => location?.name);
    return venues.filter(({ location }, index) => names.indexOf(location?.name) === index);
  });
}

/** Returns event venues to show as map landmarks: in the city if it has any, otherwise anywhere. */
export function useKnownVenues(city: () => string) {
  const cities = useCities();
  const { data } = useSearch(() => ({
    cities: cities.value.includes(city()) ? [quoteListValue(city())] : undefined,
  }));
  return computed(() => venuesOf(data.value?.pages[0]?.items ?? []));
}

/** Returns the bundled list of cities, largest first. The list is empty while it loads. */
export function useWorldCities() {
  const { data } = useQuery({ key: ["cities"], query: loadCities, staleTime: Infinity });
  return computed(() => data.value ?? []);
}

/** Queries the time zone at a `lat,lon` point. The result is undefined for an empty string. */
export function useZoneAt(point: () => string) {
  const { data } = useQuery({
    key: () => ["events", "zone", point()],
    query: async ({ signal }) => {
      // The response to a "tonight" search includes the time zone of the `near` point.
      const query = { near: point(), when: "tonight", limit: 1 };
      return (await body(events.GET("/search", { params: { query }, signal }))).timeZone;
    },
    enabled: () => point() !== "",
    staleTime: Infinity,
  });
  return computed(() => data.value ?? undefined);
}

/** Searches organizations by name prefix. */
export function useOrganizations(name: () => string) {
  return useQuery({
    key: () => ["users", "search", "organization", name()],
    query: () => {
      const query = { role: "organization" as const, prefix: name(), limit: MAX_RESULTS };
      return body(users.GET("/search", { params: { query } }));
    },
    enabled: () => name() !== "",
  });
}
