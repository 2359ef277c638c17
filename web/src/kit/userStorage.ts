/** Stores the signed-in user's data on the device. Signing out clears all of it. */
import { deviceStorage } from "@/kit/storage";

const PREFIX = "own:";

/** Stores a value as JSON. */
export function setUserItem(name: string, value: unknown): void {
  deviceStorage.setItem(PREFIX + name, JSON.stringify(value));
}

/** Returns the stored value, or `null` if there is none. */
export function getUserItem<T>(name: string): T | null {
  return deviceStorage.getJson<T>(PREFIX + name);
}

export function removeUserItem(name: string): void {
  deviceStorage.removeItem(PREFIX + name);
}

export function clearUserItems(): void {
  for (const name of deviceStorage.keys()) {
    if (name.startsWith(PREFIX)) deviceStorage.removeItem(name);
  }
}
