/** Holds the selected tickets while the buyer fills in the checkout. Each tab has its own cart. */
import { shallowRef } from "vue";
import { body } from "@/api/request";
import type { components } from "@/api/types/ticketing";
import { serverNow } from "@/kit/clock";
import { tabStorage } from "@/kit/storage";
import { cancelGuestOrder, guestApi } from "@/ticketing/guest-checkout/api";

type Items = { ticketTypeId: string }[];

export interface Cart {
  orderId: string;
  token: string;
  typeIds: string[];
  code?: string;
  /** When the tickets are released, in milliseconds since the epoch. */
  until: number;
  prices: components["schemas"]["QuoteView"];
}

/** Counts the changes of carts, because neither the storage nor the time is reactive. */
const revision = shallowRef(0);
let lastChange: Promise<unknown> = Promise.resolve();

/** Returns the cart unless it has expired. A computed value follows its changes. */
export function currentCart(eventId: string): Cart | undefined {
  void revision.value;
  const cart = tabStorage.getJson<Cart>(storageKey(eventId));
  return cart && serverNow() < cart.until ? cart : undefined;
}

/** Returns the cart if it holds exactly this selection. */
export function matchingCart(eventId: string, items: Items, code?: string): Cart | undefined {
  const cart = currentCart(eventId);
  const hasItems = cart?.typeIds.join() === typeIdsOf(items).join();
  return hasItems && cart?.code === code ? cart : undefined;
}

/**
 * Returns the cart for a selection, and releases the tickets of any other selection.
 * @throws {ApiError} if the tickets cannot be held. With the code `confirmation-required`, an
 * account or a confirmed address can still order them.
 */
export function fillCart(eventId: string, items: Items, code?: string): Promise<Cart> {
  return inSequence(async () => {
    const existing = matchingCart(eventId, items, code);
    if (existing) return existing;
    await release(eventId);
    const typeIds = typeIdsOf(items);
    const { orderId, cartToken, expiresIn, prices } = await body(
      guestApi.POST("/carts", { body: { ticketTypeIds: typeIds, code } }),
    );
    const until = serverNow() + expiresIn * 1_000;
    const cart = { orderId, token: cartToken, typeIds, code, until, prices };
    tabStorage.setItem(storageKey(eventId), JSON.stringify(cart));
    revision.value += 1;
    return cart;
  });
}

/** Returns the cart for a selection if there is one, and otherwise releases the cart. */
export function keepCartIfMatching(eventId: string, items: Items, code?: string) {
  return inSequence(async () => {
    const cart = matchingCart(eventId, items, code);
    if (!cart) await release(eventId);
    return cart;
  });
}

export function releaseCart(eventId: string): Promise<void> {
  return inSequence(() => release(eventId));
}

/** Forgets a cart without releasing its tickets, because it has become an order. */
export function forgetCart(eventId: string): void {
  tabStorage.removeItem(storageKey(eventId));
  revision.value += 1;
}

async function release(eventId: string): Promise<void> {
  const cart = tabStorage.getJson<Cart>(storageKey(eventId));
  if (!cart) return;
  forgetCart(eventId);
  // After a failure, the cart expires by itself.
  await cancelGuestOrder(cart).catch(() => undefined);
}

/** Runs one change at a time, so that quick changes of the selection leave only one cart. */
function inSequence<T>(change: () => Promise<T>): Promise<T> {
  const result = lastChange.then(change);
  lastChange = result.catch(() => undefined);
  return result;
}

function typeIdsOf(items: Items): string[] {
  return items.map(({ ticketTypeId }) => ticketTypeId);
}

function storageKey(eventId: string): string {
  return `cart:${eventId}`;
}
