/** At which event's door this device is; a code that the phone's camera opens does not say. */
import { body, events } from "@/api/client";
import { keepOwn, own } from "@/kit/ownStorage";
import { userId } from "@/users/session";

const NIGHT_MS = 12 * 3_600_000;
/** From six in the morning `tonight` is the next evening, also while a party goes on. */
export const DOOR_TIMES = ["now", "tonight"];

export function keepDoor(eventId: string): void {
  keepOwn("door", { eventId, until: Date.now() + NIGHT_MS });
}

/** Returns the event that was checked for last this night, else the organization's own next one. */
export async function usualDoor(): Promise<string | undefined> {
  const kept = own<{ eventId: string; until: number }>("door");
  if (kept && Date.now() < kept.until) return kept.eventId;
  const found = await Promise.all(DOOR_TIMES.map(firstOwnEvent));
  return found.find(Boolean);
}

async function firstOwnEvent(when: string): Promise<string | undefined> {
  const query = { organizationId: userId.value, when, limit: 1 };
  // Doors do not stay shut for the search.
  const found = await body(events.GET("/search", { params: { query } })).catch(() => undefined);
  return found?.items[0]?.eventId;
}
