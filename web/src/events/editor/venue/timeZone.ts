/** Derives an event's time zone from its venue. */
import { computed, shallowRef, watch, type Ref } from "vue";
import { useKnownVenues, useWorldCities, useZoneAt } from "@/events/editor/queries";
import { findCitiesByName, type City } from "@/events/editor/venue/cities";
import { pointOf, type Place } from "@/events/editor/venue/place";

/**
 * Updates `timeZone` whenever the user changes the venue.
 *
 * The zone comes from the coordinates, then the city, then other events in the city. A manually
 * selected zone applies until the venue changes, and is the fallback for unknown venues.
 *
 * If several cities share the name (`matchingCities`), the largest is used until the caller sets
 * `selectedCity`. `spots` are the initial markers for the map.
 */
export function useVenueTimeZone(place: Ref<Place>, timeZone: Ref<string>) {
  let manualZone = timeZone.value;
  const name = computed(() => place.value.city.trim());
  const cities = useWorldCities();
  const matchingCities = computed(() => findCitiesByName(cities.value, name.value));
  const selectedCity = shallowRef<City>();
  const city = computed(
    () =>
      matchingCities.value.find((match) => match === selectedCity.value) ?? matchingCities.value[0],
  );
  const venues = useKnownVenues(() => name.value);
  const venue = computed(() => venues.value.find((spot) => spot.city === name.value));
  const cityCenter = computed(() => city.value ?? venue.value);
  const point = computed(() => {
    const position = pointOf(place.value) ?? cityCenter.value;
    return position ? `${position.lat.toFixed(2)},${position.lon.toFixed(2)}` : "";
  });
  const zoneAtPoint = useZoneAt(() => point.value);
  const detectedZone = computed(() => zoneAtPoint.value ?? city.value?.timeZone);

  let isVenueEdited = false;
  watch(
    [name, selectedCity, () => place.value.lat, () => place.value.lon],
    () => (isVenueEdited = true),
  );
  watch(timeZone, (zone) => zone !== detectedZone.value && (manualZone = zone));
  watch(point, updateZone);
  watch(zoneAtPoint, updateZone);

  function updateZone(): void {
    if (isVenueEdited) timeZone.value = detectedZone.value ?? manualZone;
  }

  const spots = computed(() =>
    city.value && !venue.value ? [{ ...city.value, id: "city", city: name.value }] : venues.value,
  );
  return {
    isKnown: computed(() => point.value !== ""),
    cityCenter,
    spots,
    matchingCities,
    selectedCity,
  };
}
