/** The current time according to the server, because a device's clock can be wrong by hours. */
import { shallowRef } from "vue";

// The Date header has a resolution of one second, and servers update it about once a second.
const TOLERANCE_MS = 2_000;
const offset = shallowRef(0);

/**
 * Returns milliseconds since the epoch. Use it to compare with times that come from the server.
 *
 * Until the first API response, and offline, it returns the device's time.
 */
export function serverNow(): number {
  return Date.now() + offset.value;
}

/**
 * Corrects the clock if a response contradicts it.
 * @param date The Date header of a response that did not come from a cache.
 * @param sentAt The device's time when it sent the request.
 */
export function syncClock(date: string | null, sentAt: number): void {
  const serverTime = Date.parse(date ?? "");
  const isPlausible = (candidate: number) =>
    serverTime >= sentAt + candidate - TOLERANCE_MS &&
    serverTime <= Date.now() + candidate + TOLERANCE_MS;
  if (Number.isNaN(serverTime) || isPlausible(offset.value)) return;
  offset.value = isPlausible(0) ? 0 : serverTime - Date.now();
}

/** Corrects the clock by a response, unless the response may come from a cache. */
export function syncClockWith({ headers }: Response, sentAt: number): void {
  if (!headers.get("Cache-Control")?.includes("max-age")) syncClock(headers.get("Date"), sentAt);
}
