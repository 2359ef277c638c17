/** Derives an event's time zone from its venue. */
import { useQuery } from "@pinia/colada";
import { computed, ref, watch, type Ref } from "vue";
import { body, events } from "@/api/client";
import { pointOf, type Place } from "@/events/editor/venue/place";
import type { City } from "@/events/venues/queries";

/**
 * Updates `timeZone` from the coordinates, or else the city, whenever the user changes them.
 *
 * A manually selected zone applies until the venue changes, and is the fallback for unknown venues.
 */
export function useVenueTimeZone(
  place: Ref<Place>,
  city: Readonly<Ref<City | undefined>>,
  timeZone: Ref<string>,
): void {
  const point = computed(() => {
    const position = pointOf(place.value);
    return position ? `${position.lat.toFixed(2)},${position.lon.toFixed(2)}` : "";
  });
  const zoneAtPoint = useZoneAt(point);
  const detectedZone = computed(() => zoneAtPoint.value ?? city.value?.timeZone);
  const isVenueEdited = ref(false);
  let manualZone = timeZone.value;

  watch([point, () => place.value.city], () => (isVenueEdited.value = true));
  watch(timeZone, (zone) => zone !== detectedZone.value && (manualZone = zone));
  watch([point, detectedZone, isVenueEdited], () => {
    if (isVenueEdited.value) timeZone.value = detectedZone.value ?? manualZone;
  });
}

/** Queries the time zone at a `lat,lon` point. The result is undefined for an empty string. */
function useZoneAt(point: Readonly<Ref<string>>) {
  return useQuery({
    key: () => ["events", "zone", point.value],
    query: async ({ signal }) => {
      // The response to a "tonight" search includes the time zone of the `near` point.
      const query = { near: point.value, when: "tonight", limit: 1 };
      return (await body(events.GET("/search", { params: { query }, signal }))).timeZone;
    },
    enabled: () => point.value !== "",
    staleTime: Infinity,
  }).data;
}
