/** Remembers which event this device is checking in, because ticket URLs do not name the event. */
import { body, events } from "@/api/client";
import { setUserItem, getUserItem } from "@/kit/userStorage";
import { acting, organizerId } from "@/teams/acting";

const REMEMBER_MS = 12 * 3_600_000;
/** After 06:00, `tonight` means the coming evening, so `now` is needed for events still running. */
const CHECK_IN_TIME_FILTERS = ["now", "tonight"];

function storageKey(): string {
  return acting.value ? `door:${organizerId.value}` : "door";
}

export function rememberCheckInEvent(eventId: string): void {
  setUserItem(storageKey(), { eventId, until: Date.now() + REMEMBER_MS });
}

/**
 * Returns the event selected in the last 12 hours, or else the organizer's current or next event.
 */
export async function defaultCheckInEvent(): Promise<string | undefined> {
  const stored = getUserItem<{ eventId: string; until: number }>(storageKey());
  if (stored && Date.now() < stored.until) return stored.eventId;
  const eventIds = await Promise.all(CHECK_IN_TIME_FILTERS.map(firstOwnEvent));
  return eventIds.find(Boolean);
}

async function firstOwnEvent(when: string): Promise<string | undefined> {
  const query = { organizationId: organizerId.value, when, limit: 1 };
  // Check-in must keep working if search is unavailable.
  const results = await body(events.GET("/search", { params: { query } })).catch(() => undefined);
  return results?.items[0]?.eventId;
}
