/** Loads the rows of the home page for the selected city. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, events } from "@/api/client";
import type { components } from "@/api/types/events";
import { city } from "@/events/city";
import { distribute } from "@/events/home/distribute";
import { useSearch, type Event, type Filters } from "@/events/queries";
import { quoteListValue } from "@/events/search";
import { useIsPainted } from "@/kit/frames";
import { isOrganization, userId } from "@/users/session";

export type ShelfEvent = Event & { reasons?: components["schemas"]["ReasonView"][] };

/** The number of cards that fit side by side on a desktop screen. */
const ROW_LENGTH = 5;
const FEED_SIZE = 20;

function useCitySearch(filters: Filters, enabled?: () => boolean) {
  return useSearch(
    () => ({ ...filters, cities: city.value ? [quoteListValue(city.value)] : [] }),
    enabled,
  );
}

/** Returns the first page of a search. A failed search is empty, so it blocks no other row. */
function firstPage({ data, error }: ReturnType<typeof useSearch>): Event[] | undefined {
  return data.value?.pages[0]?.items ?? (error.value ? [] : undefined);
}

function useFeed() {
  const isMember = () => userId.value !== "" && !isOrganization.value;
  const { data, error } = useQuery({
    key: () => ["events", "feed", userId.value, city.value],
    query: () => {
      const query = { limit: FEED_SIZE, city: city.value || undefined };
      return body(events.GET("/feed", { params: { query } }));
    },
    enabled: isMember,
    // Always refetch, because muting, blocking or following on other pages changes the feed.
    staleTime: 0,
  });
  return computed(() => (isMember() && !error.value ? data.value?.items : []));
}

/** Returns the events of each row (`undefined` while loading), and the first failed search. */
export function useShelves() {
  const feed = useFeed();
  // The lower rows must not compete with the first flyer for the network.
  const isPainted = useIsPainted();
  const searches = {
    tonight: useCitySearch({ when: "tonight" }),
    popular: useCitySearch({ other: "popular" }, () => isPainted.value),
    upcoming: useCitySearch({ other: "upcoming" }, () => isPainted.value),
    newest: useCitySearch({ other: "recently_added" }, () => isPainted.value),
  };
  const shelves = computed(() => {
    // "Tonight" chooses before "For you", because users expect it to be complete.
    const [tonight, forYou, popular, upcoming, newest] = distribute<ShelfEvent>([
      { events: firstPage(searches.tonight), limit: 2 * ROW_LENGTH },
      { events: feed.value, limit: ROW_LENGTH },
      { events: firstPage(searches.popular), limit: ROW_LENGTH },
      { events: firstPage(searches.upcoming), limit: 2 * ROW_LENGTH },
      { events: firstPage(searches.newest), limit: ROW_LENGTH },
    ]);
    return { forYou: feed.value?.length === 0 ? [] : forYou, tonight, popular, upcoming, newest };
  });
  const failedSearch = computed(() =>
    Object.values(searches).find(({ data, error }) => error.value && !data.value),
  );
  return { shelves, failedSearch };
}
