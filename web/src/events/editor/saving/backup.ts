/** What is typed and not saved yet, kept on this device over a reload, until signing out. */
import type { Form } from "@/events/editor/form";
import type { DraftAttempt } from "@/events/editor/saving/store";
import { forgetOwn, keepOwn, own } from "@/kit/ownStorage";
import { onSignOut, userId } from "@/users/session";

export interface Backup {
  /** What was saved when it was typed. */
  earlier: Form;
  typed: Form;
  /** The first save of a new event, while it has no good response. */
  tried?: DraftAttempt;
}

/** What this tab has kept, as JSON by key. */
const ofThisTab = new Map<string, string>();

// A session that expires takes the device's copies along; these wait for the same person's next one.
onSignOut(() => {
  for (const [name, backup] of ofThisTab) sessionStorage.setItem(name, backup);
  ofThisTab.clear();
});

function key(eventId: string): string {
  return `event:${userId.value}:${eventId || "new"}`;
}

export function keep(eventId: string, backup: Backup): void {
  if (!userId.value) return;
  keepOwn(key(eventId), backup);
  ofThisTab.set(key(eventId), JSON.stringify(backup));
}

export function kept(eventId: string): Backup | null {
  const waiting = JSON.parse(sessionStorage.getItem(key(eventId)) ?? "null") as Backup | null;
  sessionStorage.removeItem(key(eventId));
  const found = own<Backup>(key(eventId)) ?? waiting;
  if (found) keep(eventId, found);
  return found;
}

export function forget(eventId: string): void {
  forgetOwn(key(eventId));
  ofThisTab.delete(key(eventId));
}
