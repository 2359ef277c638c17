/** The city that the visitor is browsing, stored in localStorage. */
import { ref, watch } from "vue";

const STORAGE_KEY = "city";

/** The name of the selected city, or an empty string for all cities. */
export const city = ref(localStorage.getItem(STORAGE_KEY) ?? "");

watch(city, (name) => {
  if (name) localStorage.setItem(STORAGE_KEY, name);
  else localStorage.removeItem(STORAGE_KEY);
});

/** Returns the route of the Explore page, filtered by the selected city. */
export function exploreRoute(query: Record<string, string> = {}) {
  return { name: "explore", query: { ...query, cities: city.value || undefined } };
}
