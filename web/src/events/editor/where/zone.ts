/** Keeps an event's time zone that of its place. */
import { computed, ref, watch, type Ref } from "vue";
import { useKnownPlaces, useWorldCities, useZoneAt } from "@/events/editor/queries";
import { cityCalled } from "@/events/editor/where/cities";
import { pointOf, type Place } from "@/events/editor/where/place";

/**
 * Sets `timeZone` whenever the place is changed to one whose zone is known: by its pin, else by its
 * city, else by other events in that city. One that is chosen by hand stays until then, and comes
 * back where the place is not known any more.
 *
 * Returns whether the place is known, and the spots at which a map of it begins.
 */
export function useZoneOfPlace(place: Ref<Place>, timeZone: Ref<string>) {
  const chosen = ref(timeZone.value);
  const name = computed(() => place.value.city.trim());
  const cities = useWorldCities();
  const city = computed(() => cityCalled(cities.value, name.value, chosen.value));
  const venues = useKnownPlaces(() => name.value);
  const venue = computed(() => venues.value.find((spot) => spot.city === name.value));
  const point = computed(() => {
    const found = pointOf(place.value) ?? city.value ?? venue.value;
    return found ? `${found.lat.toFixed(2)},${found.lon.toFixed(2)}` : "";
  });
  const exact = useZoneAt(() => point.value);
  const found = computed(() => exact.value ?? city.value?.timeZone);

  let isMoved = false;
  watch([name, () => place.value.lat, () => place.value.lon], () => (isMoved = true));
  watch(timeZone, (now) => now !== found.value && (chosen.value = now));
  watch(point, follow);
  watch(exact, follow);

  function follow(): void {
    if (isMoved) timeZone.value = found.value ?? chosen.value;
  }

  const spots = computed(() =>
    city.value && !venue.value ? [{ ...city.value, id: "city", city: name.value }] : venues.value,
  );
  return { isKnown: computed(() => point.value !== ""), spots };
}
