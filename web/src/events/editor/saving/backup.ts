/** Backs up unsaved editor changes in browser storage until the user signs out. */
import type { Form } from "@/events/editor/form";
import type { DraftAttempt } from "@/events/editor/saving/requests";
import { tabStorage } from "@/kit/storage";
import { removeUserItem, setUserItem, getUserItem } from "@/kit/userStorage";
import { acting } from "@/teams/acting";
import { onSignOut, userId } from "@/users/session";

export interface Backup {
  /** The saved form on which the edits are based. */
  base: Form;
  edited: Form;
  /** The request that creates the draft, stored until the request is confirmed. */
  draftAttempt?: DraftAttempt;
}

/** The backups written by this tab, as JSON by storage key. */
const tabBackups = new Map<string, string>();

// Session expiry clears user storage, so move backups to sessionStorage for the next sign-in.
onSignOut(() => {
  for (const [name, backup] of tabBackups) tabStorage.setItem(name, backup);
  tabBackups.clear();
});

function storageKey(eventId: string): string {
  const team = acting.value ? `:${acting.value.organizationId}` : "";
  return `event:${userId.value}${team}:${eventId || "new"}`;
}

export function saveBackup(eventId: string, backup: Backup): void {
  if (!userId.value) return;
  setUserItem(storageKey(eventId), backup);
  tabBackups.set(storageKey(eventId), JSON.stringify(backup));
}

export function loadBackup(eventId: string): Backup | null {
  const sessionBackup = tabStorage.getJson<Backup>(storageKey(eventId));
  tabStorage.removeItem(storageKey(eventId));
  const backup = getUserItem<Backup>(storageKey(eventId)) ?? sessionBackup;
  if (backup) saveBackup(eventId, backup);
  return backup;
}

export function deleteBackup(eventId: string): void {
  removeUserItem(storageKey(eventId));
  tabBackups.delete(storageKey(eventId));
}
