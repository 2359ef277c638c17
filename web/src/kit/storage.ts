/**
 * Web Storage that never throws.
 *
 * A browser can block storage, an in-app browser can leave it out, and it can be full. Values that
 * cannot be stored stay in memory until the page closes.
 */
class SafeStorage {
  private readonly unsaved = new Map<string, string>();

  /** @param open Returns the native storage. Even reading that property can throw. */
  constructor(private readonly open: () => Storage) {}

  /** Whether the browser provides this storage. It may still be full. */
  get isAvailable(): boolean {
    return this.attempt((storage) => storage.getItem("")) !== undefined;
  }

  getItem(key: string): string | null {
    return this.unsaved.get(key) ?? this.attempt((storage) => storage.getItem(key)) ?? null;
  }

  /** Returns a parsed value, or `null` if it is missing or is not valid JSON. */
  getJson<T>(key: string): T | null {
    try {
      return JSON.parse(this.getItem(key) ?? "null") as T | null;
    } catch {
      return null;
    }
  }

  /** Stores a value, and returns whether it will survive a reload. */
  setItem(key: string, value: string): boolean {
    try {
      this.open().setItem(key, value);
      this.unsaved.delete(key);
      return true;
    } catch {
      // Leave the old value in storage. Offline, outdated tickets are better than none.
      this.unsaved.set(key, value);
      return false;
    }
  }

  removeItem(key: string): void {
    this.unsaved.delete(key);
    this.attempt((storage) => storage.removeItem(key));
  }

  keys(): string[] {
    return [...new Set([...this.unsaved.keys(), ...(this.attempt(Object.keys) ?? [])])];
  }

  clear(): void {
    this.unsaved.clear();
    this.attempt((storage) => storage.clear());
  }

  private attempt<T>(action: (storage: Storage) => T): T | undefined {
    try {
      return action(this.open());
    } catch {
      return undefined;
    }
  }
}

/** `localStorage`, which all tabs share and which outlives them. */
export const deviceStorage = new SafeStorage(() => localStorage);
/** `sessionStorage`, which ends with the tab. */
export const tabStorage = new SafeStorage(() => sessionStorage);
