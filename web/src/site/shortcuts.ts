/** Global single-key shortcuts, which the user can disable. */
import { ref, watch } from "vue";
import type { Key } from "@/kit/language";
import { deviceStorage } from "@/kit/storage";

export interface Shortcut {
  key: string;
  label: Key;
  /** The name of the route to open. The search and help shortcuts have none. */
  page?: string;
  for?: "member" | "organization" | "account";
}

export const SHORTCUTS: Shortcut[] = [
  { key: "?", label: "shortcuts.title" },
  { key: "/", label: "search" },
  { key: "t", label: "nav.tickets", page: "tickets", for: "member" },
  { key: "e", label: "nav.publish", page: "newEvent", for: "organization" },
  { key: "c", label: "nav.chat", page: "chat", for: "account" },
  { key: "n", label: "nav.notifications", page: "notifications", for: "account" },
];
const DISABLED_KEY = "shortcuts-off";

export const isShortcutListOpen = ref(false);
export const shortcutsEnabled = ref(!deviceStorage.getItem(DISABLED_KEY));

watch(shortcutsEnabled, (isOn) =>
  isOn ? deviceStorage.removeItem(DISABLED_KEY) : deviceStorage.setItem(DISABLED_KEY, "yes"),
);

/** Returns the shortcuts available to a role. Pass `undefined` for a visitor. */
export function shortcutsOf(role: string | undefined): Shortcut[] {
  return SHORTCUTS.filter(
    (shortcut) => !shortcut.for || shortcut.for === role || (shortcut.for === "account" && role),
  );
}

/** Returns whether a key was pressed outside fields and dialogs, without Ctrl, Alt or Meta. */
export function isGlobalKeyPress(event: KeyboardEvent): boolean {
  const target = event.target as Element;
  const isTaken = event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey;
  return !isTaken && !target.closest("input, textarea, select, dialog, [contenteditable]");
}
