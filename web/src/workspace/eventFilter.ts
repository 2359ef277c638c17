/** The event that a workspace page shows, stored in the URL as `?event=ID`. */
import { useQuery } from "@pinia/colada";
import { computed, ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import { body, ticketing } from "@/api/client";
import { useDebounced } from "@/api/debounce";
import type { components } from "@/api/types/ticketing";
import { serverNow } from "@/kit/clock";
import { parseUtc } from "@/kit/time";
import { organizerId } from "@/teams/acting";

export type OrganizedEvent = components["schemas"]["OrganizedEventView"];

/** An event without an end date counts as current for this long. */
const ASSUMED_DURATION_MS = 12 * 3_600_000;

/** Returns a writable ref for a query parameter of the current page. */
export function useQueryParameter(name: string) {
  const route = useRoute();
  const router = useRouter();
  return computed({
    get: () => String(route.query[name] ?? ""),
    set: (value) => void router.replace({ query: { ...route.query, [name]: value || undefined } }),
  });
}

/** Returns a search field's model, and the query parameter that follows it once typing stops. */
export function useSearchText() {
  const query = useQueryParameter("query");
  const searchText = ref(query.value);
  const debouncedText = useDebounced(searchText);
  watch(debouncedText, (text) => (query.value = text));
  watch(query, (text) => {
    if (text !== debouncedText.value) searchText.value = text;
  });
  return { searchText, query };
}

/** Queries the user's events: current ones soonest first, then the others latest first. */
export function useOrganizedEvents({ withCoHosted = false } = {}) {
  const query = useQuery({
    key: () => ["ticketing", "organized events", organizerId.value],
    query: () => {
      const params = { path: { user_id: organizerId.value } };
      return body(ticketing.GET("/organizations/{user_id}/events", { params }));
    },
    staleTime: 0,
  });
  // Use a fixed time, so that the default event does not change while the page is open.
  const now = serverNow();
  const isCurrent = ({ date, endDate, isCancelled }: OrganizedEvent) =>
    !isCancelled &&
    parseUtc(endDate ?? date ?? "").getTime() + (endDate ? 0 : ASSUMED_DURATION_MS) > now;
  const events = computed(() => {
    const items = query.data.value?.items.filter((event) => withCoHosted || event.isCreator) ?? [];
    return [...items.filter(isCurrent).reverse(), ...items.filter((event) => !isCurrent(event))];
  });
  return { query, events };
}
