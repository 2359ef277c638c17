/** Ongoing events without an end date, which the services already list as completed. */
import { useQuery } from "@pinia/colada";
import { computed, type ComputedRef } from "vue";
import { Failure } from "@/api/failure";
import { eventOf } from "@/events/queries";
import { useNights } from "@/ticketing/queries";

/** Nobody has tickets of more that go on at the same time. */
const LATEST = 3;

/** Returns the ids of those that the user has tickets of: for them people stand at a door now. */
export function useOngoingNights(): ComputedRef<string[]> {
  const past = useNights("COMPLETED");
  const latest = computed(() => past.data.value?.pages[0]?.items.slice(0, LATEST) ?? []);
  const { data } = useQuery({
    key: () => ongoingKey(latest.value),
    query: () => ongoingOf(latest.value),
    enabled: () => latest.value.length > 0,
  });
  return computed(() => data.value ?? []);
}

export function ongoingKey(past: string[]) {
  return ["events", "ongoing", past.slice(0, LATEST)];
}

/** Returns which of the past nights, the latest first, still go on. */
export async function ongoingOf(past: string[]): Promise<string[]> {
  const found = await Promise.all(past.slice(0, LATEST).map((id) => eventOf(id).catch(gone)));
  return found.flatMap((night) => (night?.ongoing ? [night.eventId] : []));
}

/** Tickets outlive a night that is deleted after it began. */
function gone(error: unknown): undefined {
  if (!(error instanceof Failure && error.status === 404)) throw error;
}
