/** Matches the city field against the city list, so that each city is stored under one name. */
import { computed, ref, shallowRef, watch, type Ref } from "vue";
import type { Place } from "@/events/editor/venue/place";
import { useCitySearch, type City } from "@/events/venues/queries";
import { locale } from "@/kit/language";

/**
 * Looks up the venue's city, and replaces a typed name with the listed one on leaving the field.
 *
 * The best exact match applies until the user chooses a suggestion. `choose(null)` restores the
 * typed name, for a village that shares it with a listed city.
 */
export function useCityMatch(place: Ref<Place>) {
  /** What the user typed. It is undefined if the city came from an event, venue or address. */
  const typedName = ref<string>();
  const isTyping = ref(false);
  const chosenCity = shallowRef<City | null>();
  const { data, isPlaceholderData } = useCitySearch(() =>
    (typedName.value ?? place.value.city).trim(),
  );
  const city = computed(() => {
    if (chosenCity.value !== undefined) return chosenCity.value ?? undefined;
    return isPlaceholderData.value ? undefined : data.value?.find(({ exact }) => exact);
  });
  const suggestions = computed(() => (typedName.value ? (data.value ?? []) : []));

  function onInput(event: Event): void {
    typedName.value = (event.target as HTMLInputElement).value;
    place.value.city = typedName.value;
    chosenCity.value = undefined;
    isTyping.value = true;
  }

  function choose(choice: City | null): void {
    chosenCity.value = choice;
    isTyping.value = false;
  }

  function reset(): void {
    typedName.value = undefined;
    chosenCity.value = undefined;
  }

  watch([city, isTyping], () => {
    if (typedName.value && !isTyping.value) place.value.city = city.value?.name ?? typedName.value;
  });
  // The city also changes when edits from another tab are merged.
  watch(
    () => place.value.city.trim(),
    (name) => [typedName.value?.trim(), city.value?.name].includes(name) || reset(),
  );
  return { city, suggestions, typedName, isTyping, onInput, choose, reset };
}

/** Formats a city with its state and country, such as "Paris, TX, United States". */
export function cityLabel({ name, state, countryCode }: City): string {
  const country = new Intl.DisplayNames(locale.value, { type: "region" }).of(countryCode);
  return [name, state, country].filter(Boolean).join(", ");
}
