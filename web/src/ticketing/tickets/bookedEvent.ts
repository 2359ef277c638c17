/**
 * The event of a ticket or order.
 *
 * The events service serves a hidden event to its buyers for a limited time only. After a 404, the
 * name, date and venue come from the ticketing service's copy.
 */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { isNotFound } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { fetchEvent, useEvent, type Event } from "@/events/queries";
import { serverNow } from "@/kit/clock";
import { parseUtc } from "@/kit/time";
import { userId } from "@/users/session";

/** An event without an end date is completed when it starts, and lasts at most one day. */
const MAX_DEFAULT_LENGTH_MS = 24 * 60 * 60_000;

export function eventCopyKey(eventId: string) {
  return ["ticketing", "event copy", userId.value, eventId];
}

/** Queries an event, or its copy. `isUnavailable` is true if the event has no public page. */
export function useBookedEvent(eventId: () => string) {
  const query = useEvent(eventId);
  const isUnavailable = computed(() => isNotFound(query.error.value));
  const copy = useQuery({
    key: () => eventCopyKey(eventId()),
    query: () => fetchEventCopy(eventId()),
    enabled: isUnavailable,
  });
  const event = computed(() => query.data.value ?? copy.data.value ?? undefined);
  const isDeleted = computed(() => copy.data.value === null);
  return { query, event, isUnavailable, isDeleted };
}

/** Fetches an event, or its copy. Returns `null` if neither exists. */
export async function fetchBookedEvent(eventId: string): Promise<Event | null> {
  return (await fetchEvent(eventId).catch(nullIfNotFound)) ?? fetchEventCopy(eventId);
}

async function fetchEventCopy(eventId: string): Promise<Event | null> {
  const params = { path: { user_id: userId.value, event_id: eventId } };
  const request = ticketing.GET("/users/{user_id}/events/{event_id}", { params });
  const copy = await body(request).catch(nullIfNotFound);
  return copy && eventFromCopy({ ...copy, id: eventId });
}

/** Converts the ticketing service's copy to an event that has no public page. */
export function eventFromCopy(copy: components["schemas"]["BookedEventView"]): Event {
  const { id: eventId, status, title, date, endDate, timeZone, nightOf } = copy;
  const startedMsAgo = date ? serverNow() - parseUtc(date).getTime() : Infinity;
  return {
    eventId,
    status,
    title,
    date,
    endDate,
    timeZone,
    nightOf,
    location: { name: copy.locationName ?? copy.locationAddress },
    isHidden: true,
    ongoing: status === "COMPLETED" && !endDate && startedMsAgo < MAX_DEFAULT_LENGTH_MS,
    // The copy lacks these fields, and tickets of a hidden event do not show them.
    creatorId: "",
    collaboratorIds: [],
    instant: "",
    isFree: false,
  };
}

function nullIfNotFound(error: unknown): null {
  if (!isNotFound(error)) throw error;
  return null;
}
