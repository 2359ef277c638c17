/** The city that the visitor is browsing, stored in localStorage. */
import { ref, watch } from "vue";
import { branding } from "@/kit/branding";
import { deviceStorage } from "@/kit/storage";

const STORAGE_KEY = "city";

/** The name of the selected city, or an empty string for all cities. */
export const city = ref(deviceStorage.getItem(STORAGE_KEY) ?? branding.defaultCity);

// The empty string is stored too, so that "all cities" overrides the default city.
watch(city, (name) => deviceStorage.setItem(STORAGE_KEY, name));

/** Returns the route of the Explore page, filtered by the selected city. */
export function exploreRoute(query: Record<string, string> = {}) {
  return { name: "explore", query: { ...query, cities: city.value || undefined } };
}
