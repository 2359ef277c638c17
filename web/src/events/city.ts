/** The city that the visitor is browsing, stored in localStorage. */
import { ref, watch } from "vue";
import { deviceStorage } from "@/kit/storage";

const STORAGE_KEY = "city";

/** The name of the selected city, or an empty string for all cities. */
export const city = ref(deviceStorage.getItem(STORAGE_KEY) ?? "");

watch(city, (name) => {
  if (name) deviceStorage.setItem(STORAGE_KEY, name);
  else deviceStorage.removeItem(STORAGE_KEY);
});

/** Returns the route of the Explore page, filtered by the selected city. */
export function exploreRoute(query: Record<string, string> = {}) {
  return { name: "explore", query: { ...query, cities: city.value || undefined } };
}
