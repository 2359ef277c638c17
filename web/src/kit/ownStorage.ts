/** What is kept on this device for whoever is signed in; signing out takes all of it away. */
const PREFIX = "own:";

/** As JSON, what the device had no room for. */
const overflow = new Map<string, string>();

/** Keeps a value under a name; where the device's store is full, for as long as the page lives. */
export function keepOwn(name: string, value: unknown): void {
  const text = JSON.stringify(value);
  try {
    localStorage.setItem(PREFIX + name, text);
    overflow.delete(name);
  } catch {
    // What was stored before stays: yesterday's tickets are better than none without a network.
    overflow.set(name, text);
  }
}

/** Returns what is kept under a name, `null` for nothing. */
export function own<T>(name: string): T | null {
  return JSON.parse(
    overflow.get(name) ?? localStorage.getItem(PREFIX + name) ?? "null",
  ) as T | null;
}

export function forgetOwn(name: string): void {
  overflow.delete(name);
  localStorage.removeItem(PREFIX + name);
}

export function forgetAllOwn(): void {
  overflow.clear();
  for (const name of Object.keys(localStorage)) {
    if (name.startsWith(PREFIX)) localStorage.removeItem(name);
  }
}
