/** Queries and mutations for saved venues, cities and address search. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { body, events } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/events";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { moderationError, showSaveError } from "@/moderation/errors";
import { organizerId } from "@/teams/acting";

export type Venue = components["schemas"]["VenueView"];
export type City = components["schemas"]["CityView"];

const MIN_CITY_QUERY = 2;

export function useSavedVenues() {
  return useQuery({
    key: () => ["venues", organizerId.value],
    query: async () => (await body(events.GET("/venues"))).items,
  });
}

/** Returns a mutation that creates or replaces a saved venue. */
export function useSaveVenue() {
  const cache = useQueryCache();
  return useMutation({
    mutation: ({ venueId, ...venue }: Venue) =>
      body(
        events.PUT("/venues/{venue_id}", { params: { path: { venue_id: venueId } }, body: venue }),
      ),
    onSuccess: () => showToast(t("venues.saved")),
    onError: (error) => showToast(saveErrorMessage(error), "bad"),
    onSettled: () => cache.invalidateQueries({ key: ["venues"] }).catch(() => undefined),
  });
}

export function saveErrorMessage(error: Error): string {
  const isFull = error instanceof ApiError && error.status === 409;
  return moderationError(error) || t(isFull ? "venues.limit" : "problem.notSaved");
}

export function useDeleteVenue() {
  const cache = useQueryCache();
  return useMutation({
    mutation: (venueId: string) =>
      body(events.DELETE("/venues/{venue_id}", { params: { path: { venue_id: venueId } } })),
    onSuccess: () => showToast(t("venues.deleted")),
    onError: (error) => showSaveError(error, "problem.generic"),
    onSettled: () => cache.invalidateQueries({ key: ["venues"] }).catch(() => undefined),
  });
}

/** Searches cities by the start of their name. Previous results remain while new ones load. */
export function useCitySearch(prefix: () => string) {
  return useQuery({
    key: () => ["cities", prefix()],
    query: async ({ signal }): Promise<City[]> => {
      if (prefix().length < MIN_CITY_QUERY) return [];
      const params = { query: { prefix: prefix() } };
      return (await body(events.GET("/cities", { params, signal }))).items;
    },
    placeholderData: (previous) => previous,
    staleTime: Infinity,
  });
}

export function searchAddresses(address?: string) {
  return body(events.GET("/addresses", { params: { query: { address } } }));
}

/** Queries whether the installation has a geocoder. */
export function useHasGeocoder() {
  return useQuery({
    key: ["geocoder"],
    query: async () => (await searchAddresses()).status !== "disabled",
    staleTime: Infinity,
  }).data;
}
