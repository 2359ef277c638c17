/** At which event's door this device is; a code that the phone's camera opens does not say. */
import { body, events } from "@/api/client";
import { keepOwn, own } from "@/kit/ownStorage";
import { userId } from "@/users/session";

const NIGHT_MS = 12 * 3_600_000;

export function keepDoor(eventId: string): void {
  keepOwn("door", { eventId, until: Date.now() + NIGHT_MS });
}

/** Returns the event that was checked for last this night, else the organization's own of tonight. */
export async function usualDoor(): Promise<string | undefined> {
  const kept = own<{ eventId: string; until: number }>("door");
  if (kept && Date.now() < kept.until) return kept.eventId;
  const query = { organizationId: userId.value, when: "tonight", limit: 1 };
  // Doors do not stay shut for the search.
  const found = await body(events.GET("/search", { params: { query } })).catch(() => undefined);
  return found?.items[0]?.eventId;
}
