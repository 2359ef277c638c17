/** The consent checkboxes. One starts ticked only if the buyer has ticked it for this purchase. */
import { shallowRef } from "vue";
import { tabStorage } from "@/kit/storage";
import { userId } from "@/users/session";

/** The ticked checkboxes on the open checkout page. */
export const optIns = shallowRef<{ organizationId: string; token: string }[]>([]);

/** Returns whether exactly these organizations are ticked on the page. */
export function areTicked(organizationIds: string[] = []): boolean {
  return (
    optIns.value.length === organizationIds.length &&
    optIns.value.every(({ organizationId }) => organizationIds.includes(organizationId))
  );
}

/** Returns the organizations that the user has ticked in this tab, if they have made a choice. */
export function loadTicks(eventId: string): string[] | undefined {
  const stored = tabStorage.getJson<{ userId: string; ids: string[] }>(storageKey(eventId));
  return stored?.userId === userId.value ? stored.ids : undefined;
}

/** Keeps the ticks for a return from the payment page. */
export function saveTicks(eventId: string, ids: string[]): void {
  tabStorage.setItem(storageKey(eventId), JSON.stringify({ userId: userId.value, ids }));
}

export function forgetTicks(eventId: string): void {
  tabStorage.removeItem(storageKey(eventId));
}

function storageKey(eventId: string): string {
  return `opt-ins:${eventId}`;
}
