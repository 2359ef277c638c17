/** Keeps an event's time zone that of its place. */
import { computed, shallowRef, watch, type Ref } from "vue";
import { useKnownPlaces, useWorldCities, useZoneAt } from "@/events/editor/queries";
import { citiesCalled, type City } from "@/events/editor/where/cities";
import { pointOf, type Place } from "@/events/editor/where/place";

/**
 * Sets `timeZone` whenever the place is changed to one whose zone is known: by its pin, else by its
 * city, else by other events in that city. One that is chosen by hand stays until then, and comes
 * back where the place is not known any more.
 *
 * Returns whether the place is known, a point in its city, the spots at which a map of it begins,
 * the cities of its name, and which of them is `meant`: the largest, until another is set.
 */
export function useZoneOfPlace(place: Ref<Place>, timeZone: Ref<string>) {
  let chosen = timeZone.value;
  const name = computed(() => place.value.city.trim());
  const cities = useWorldCities();
  const namesakes = computed(() => citiesCalled(cities.value, name.value));
  const meant = shallowRef<City>();
  const city = computed(
    () => namesakes.value.find((one) => one === meant.value) ?? namesakes.value[0],
  );
  const venues = useKnownPlaces(() => name.value);
  const venue = computed(() => venues.value.find((spot) => spot.city === name.value));
  const middle = computed(() => city.value ?? venue.value);
  const point = computed(() => {
    const found = pointOf(place.value) ?? middle.value;
    return found ? `${found.lat.toFixed(2)},${found.lon.toFixed(2)}` : "";
  });
  const exact = useZoneAt(() => point.value);
  const found = computed(() => exact.value ?? city.value?.timeZone);

  let isMoved = false;
  watch([name, meant, () => place.value.lat, () => place.value.lon], () => (isMoved = true));
  watch(timeZone, (now) => now !== found.value && (chosen = now));
  watch(point, follow);
  watch(exact, follow);

  function follow(): void {
    if (isMoved) timeZone.value = found.value ?? chosen;
  }

  const spots = computed(() =>
    city.value && !venue.value ? [{ ...city.value, id: "city", city: name.value }] : venues.value,
  );
  return { isKnown: computed(() => point.value !== ""), middle, spots, namesakes, meant };
}
