/** Queries for the events that the signed-in organization created or co-hosts. */
import { computed } from "vue";
import { uniqueItems } from "@/api/pagination";
import { useSearch, type Event, type Filters } from "@/events/queries";
import { organizerId } from "@/teams/acting";

export const TAB_FILTERS = {
  upcoming: { status: ["PUBLISHED"], sortBy: "date", sortOrder: "asc" },
  drafts: { status: ["DRAFT"] },
  past: { status: ["COMPLETED", "CANCELLED"], sortBy: "date", sortOrder: "desc" },
} satisfies Record<string, Filters>;

export function useOwnEvents(filters: Filters) {
  const list = useSearch(
    () => ({ organizationId: organizerId.value, ...filters }),
    () => organizerId.value !== "",
  );
  return { list, events: computed(() => uniqueItems(list.data.value, ({ eventId }) => eventId)) };
}

/** Queries the events that are in progress or take place tonight. */
export function useTonightsEvents() {
  const { events: ongoing } = useOwnEvents({ when: "now" });
  const { events: tonight } = useOwnEvents({ when: "tonight" });
  return computed(() => [...ongoing.value, ...without(tonight.value, ongoing.value)]);
}

/** Returns the events that are not in `excluded`. */
export function without(events: Event[], excluded: Event[]): Event[] {
  return events.filter((event) => !excluded.some(({ eventId }) => eventId === event.eventId));
}

export function checkInRoute({ eventId }: Event) {
  return { name: "verify", params: { id: "next" }, query: { event: eventId } };
}
