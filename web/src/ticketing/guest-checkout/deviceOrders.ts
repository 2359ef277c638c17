/**
 * The orders that this device has placed or opened without an account, with their tokens.
 *
 * A received ticket and a place on a waiting list are stored like an order, under their own ID.
 */
import { shallowRef } from "vue";
import type { Event } from "@/events/queries";
import { deviceStorage } from "@/kit/storage";
import type { Ticket } from "@/ticketing/types";

export interface DeviceOrder {
  id: string;
  token: string;
  eventId?: string;
  /** The last known tickets and event, for offline use. */
  copy?: { fetchedAt: string; tickets: Ticket[]; event?: Event };
  /** Set once the token has stopped working, until the buyer has seen the notice. */
  problem?: "claimed" | "revoked";
}

// Each order has its own key, so that two tabs never overwrite each other's orders.
const PREFIX = "guest-order:";
const GUEST_PREFIX = "guest_";

export const deviceOrders = shallowRef(load());

// Another tab has changed the storage.
globalThis.addEventListener?.("storage", (event) => {
  const { key } = event as StorageEvent;
  if (!key || key.startsWith(PREFIX)) deviceOrders.value = load();
});

function load(): DeviceOrder[] {
  return deviceStorage
    .keys()
    .filter((key) => key.startsWith(PREFIX))
    .sort()
    .flatMap((key) => deviceStorage.getJson<DeviceOrder>(key) ?? [])
    .filter(({ id, token }) => typeof id === "string" && typeof token === "string");
}

/** Returns a remembered order by its ID, or by the `userId` of its tickets. */
export function deviceOrder(id: string): DeviceOrder | undefined {
  return deviceOrders.value.find((order) => id === order.id || id === guestUserId(order.id));
}

/** Returns the user ID that an order's token stands for. */
export function guestUserId(id: string): string {
  return GUEST_PREFIX + id;
}

/** Stores an order, or updates the given fields of a remembered one. */
export function rememberOrder(order: DeviceOrder): void {
  const updated = { ...deviceOrder(order.id), problem: undefined, ...order };
  deviceStorage.setItem(PREFIX + order.id, JSON.stringify(updated));
  deviceOrders.value = load();
}

/** Stores the token of a link, which starts with the ID of what it opens. */
export function rememberLink(token: string, eventId?: string): void {
  const id = token.split(".")[0] ?? "";
  rememberOrder({ id, token, ...(eventId && { eventId }) });
}

/** Returns whether an ID or a token belongs to an order, to a waiting list entry, and so on. */
export function isKind(id: string, kind: "order" | "entry" | "transfer" | "contact"): boolean {
  return id.startsWith(`${kind}_`);
}

export function forgetOrders(...ids: string[]): void {
  for (const id of ids) deviceStorage.removeItem(PREFIX + id);
  deviceOrders.value = load();
}

/**
 * Returns the `headers` for a request about an order, given its ID or a ticket's `userId`.
 *
 * They are empty for an order of an account. The client then sends the user's access token.
 */
export function buyerHeaders(id: string): { Authorization?: string } {
  const order = deviceOrder(id);
  return order && !order.problem ? { Authorization: `Bearer ${order.token}` } : {};
}
