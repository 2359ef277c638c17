/** Ongoing events without an end date, which the services already list as completed. */
import { useQuery } from "@pinia/colada";
import { computed, type ComputedRef } from "vue";
import { useTicketedEvents } from "@/ticketing/queries";
import { fetchBookedEvent } from "@/ticketing/tickets/bookedEvent";

/** How many of the latest completed events to check. A user rarely attends more concurrently. */
const MAX_ONGOING = 3;

/** Returns the IDs of ongoing events for which the user has tickets. */
export function useOngoingEvents(): ComputedRef<string[]> {
  const completed = useTicketedEvents("COMPLETED");
  const latest = computed(() => completed.data.value?.pages[0]?.items.slice(0, MAX_ONGOING) ?? []);
  const { data } = useQuery({
    key: () => ongoingKey(latest.value),
    query: () => fetchOngoingIds(latest.value),
    enabled: () => latest.value.length > 0,
  });
  return computed(() => data.value ?? []);
}

export function ongoingKey(completed: string[]) {
  return ["events", "ongoing", completed.slice(0, MAX_ONGOING)];
}

/** Takes completed event IDs, latest first, and returns those of events that are still ongoing. */
export async function fetchOngoingIds(completed: string[]): Promise<string[]> {
  const events = await Promise.all(completed.slice(0, MAX_ONGOING).map(fetchBookedEvent));
  return events.flatMap((event) => (event?.ongoing ? [event.eventId] : []));
}
