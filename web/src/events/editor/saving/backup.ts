/** What is typed and not saved yet, kept on this device over a reload, until signing out. */
import type { Form } from "@/events/editor/form";
import { forgetOwn, keepOwn, own } from "@/kit/ownStorage";
import { userId } from "@/users/session";

export interface Backup {
  /** What was saved when it was typed. */
  earlier: Form;
  typed: Form;
}

function key(eventId: string): string {
  return `event:${userId.value}:${eventId || "new"}`;
}

export function keep(eventId: string, backup: Backup): void {
  try {
    if (userId.value) keepOwn(key(eventId), backup);
  } catch {
    // A full store loses the copy only: the page has it still, and warns before it is left.
  }
}

export function kept(eventId: string): Backup | null {
  return own<Backup>(key(eventId));
}

export function forget(eventId: string): void {
  forgetOwn(key(eventId));
}
