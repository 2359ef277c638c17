/** Stores the signed-in user's data in localStorage. Signing out clears all of it. */
const PREFIX = "own:";

/** In-memory JSON values that did not fit into localStorage. */
const overflow = new Map<string, string>();

/** Stores a value as JSON. Falls back to memory if localStorage is full. */
export function setUserItem(name: string, value: unknown): void {
  const text = JSON.stringify(value);
  try {
    localStorage.setItem(PREFIX + name, text);
    overflow.delete(name);
  } catch {
    // Leave the old value in localStorage. Offline, outdated tickets are better than none.
    overflow.set(name, text);
  }
}

/** Returns the stored value, or `null` if there is none. */
export function getUserItem<T>(name: string): T | null {
  return JSON.parse(
    overflow.get(name) ?? localStorage.getItem(PREFIX + name) ?? "null",
  ) as T | null;
}

export function removeUserItem(name: string): void {
  overflow.delete(name);
  localStorage.removeItem(PREFIX + name);
}

export function clearUserItems(): void {
  overflow.clear();
  for (const name of Object.keys(localStorage)) {
    if (name.startsWith(PREFIX)) localStorage.removeItem(name);
  }
}
