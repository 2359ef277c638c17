/**
 * Creates an order exactly once, despite double clicks, multiple tabs and lost responses.
 *
 * The selected tickets and the order's idempotency key stay in user storage until the order is
 * paid.
 */
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { removeUserItem, setUserItem, getUserItem } from "@/kit/userStorage";
import { session, userId } from "@/users/session";

export type Item = components["schemas"]["ItemInput"];
type ShownTerms = Pick<
  components["schemas"]["PurchaseInput"],
  "expectedTotal" | "expectedCurrency" | "expectedRefundPolicy"
>;

interface Selection {
  items: Item[];
  key: string;
}

/** Tickets reserved for an order that awaits payment. */
export interface Hold extends Selection {
  orderId: string;
  /** The URL of the payment page. */
  url: string;
  /** When the hold expires, in milliseconds since the epoch. */
  until: number;
}

interface Purchase extends Selection {
  /** The hold from the last checkout. Its items may differ from the current selection. */
  hold?: Hold;
  /** A checkout request with an unknown outcome. The server may be holding its tickets. */
  unconfirmed?: Selection;
}

const MAX_TRIES = 10;

/** Returns the user's unpaid purchase for an event, or `null` if there is none. */
export function loadPurchase(eventId: string): Purchase | null {
  return getUserItem<Purchase>(storageKey(eventId));
}

/** Stores the selected tickets. Only an identical earlier selection reuses its idempotency key. */
export function saveSelection(eventId: string, items: Item[]): Purchase {
  const stored = loadPurchase(eventId);
  const match = [stored, stored?.hold, stored?.unconfirmed].find((selection) =>
    areItemsEqual(selection?.items, items),
  );
  return savePurchase(eventId, { ...stored, items, key: match?.key ?? crypto.randomUUID() });
}

/** Returns whether these tickets are still selected, and no tab has ordered them. */
export function isUnordered(eventId: string, items: Item[]): boolean {
  const stored = loadPurchase(eventId);
  return areItemsEqual(stored?.items, items) && !stored?.hold;
}

/** Returns the tickets that are, or may be, on hold for the user. */
export function heldItems(eventId: string): Item[] {
  const { hold, unconfirmed } = loadPurchase(eventId) ?? {};
  return unconfirmed?.items ?? (hold && Date.now() < hold.until ? hold.items : []);
}

/** Stores a selection with a new idempotency key, so that the next checkout creates a new order. */
export function startNewOrder(eventId: string, items: Item[]): Purchase {
  return savePurchase(eventId, { items, key: crypto.randomUUID() });
}

export function clearPurchase(eventId: string): void {
  removeUserItem(storageKey(eventId));
}

/**
 * Reserves tickets and returns the hold with its payment URL. Releases any different earlier hold.
 * @param onWait Called before waiting to retry when the server is overloaded.
 * @throws {ApiError} if the tickets cannot be reserved.
 */
export async function buy(
  eventId: string,
  items: Item[],
  onWait: () => void,
  shownTerms?: ShownTerms,
): Promise<Hold> {
  const { key, unconfirmed } = saveSelection(eventId, items);
  if (unconfirmed && unconfirmed.key !== key) {
    await createCheckoutSession(eventId, unconfirmed).catch((error: unknown) => {
      if (!isRejection(error)) throw error;
    });
  }
  if (loadPurchase(eventId)?.hold?.key !== key) await releaseHold(eventId);
  let purchase = saveSelection(eventId, items);
  for (let tries = 1; ; tries += 1) {
    try {
      return await createCheckoutSession(eventId, purchase, shownTerms);
    } catch (error) {
      if (!(error instanceof ApiError) || tries === MAX_TRIES) throw error;
      if (error.code === "conflict") {
        // The order for this idempotency key is no longer open, so start a new one.
        purchase = startNewOrder(eventId, items);
      } else if (error.retryAfter && !isRejection(error)) {
        onWait();
        await new Promise((resolve) => setTimeout(resolve, error.retryAfter * 1_000));
      } else throw error;
    }
  }
}

/**
 * Cancels the user's unpaid order to release its tickets. The selection is preserved.
 * @throws {ApiError} with code `paid-meanwhile` if the order has already been paid.
 */
export async function releaseHold(eventId: string): Promise<void> {
  const { items = [], hold } = loadPurchase(eventId) ?? {};
  if (!hold) return;
  const params = { path: { order_id: hold.orderId } };
  const order = await body(ticketing.POST("/orders/{order_id}/cancellation", { params }));
  startNewOrder(eventId, items);
  if (order.status.value !== "CANCELLED") throw new ApiError(409, "paid", "", "paid-meanwhile");
}

async function createCheckoutSession(
  eventId: string,
  { items, key }: Selection,
  shownTerms?: ShownTerms,
): Promise<Hold> {
  const updatePurchase = (changes: Partial<Purchase>) =>
    savePurchase(eventId, {
      items,
      key,
      ...loadPurchase(eventId),
      unconfirmed: undefined,
      ...changes,
    });
  const isRetry = loadPurchase(eventId)?.unconfirmed?.key === key;
  updatePurchase({ unconfirmed: { items, key } });
  const request = ticketing.POST("/checkout-sessions", {
    params: { header: { "Idempotency-Key": key } },
    body: {
      userId: userId.value,
      ...shownTerms,
      items: items.map((item) => ({ ...item, attendeeName: item.attendeeName || buyerName() })),
      // Omit the language, so that a retry after switching language sends an identical body.
      successUrl: `${location.origin}/orders/{ORDER_ID}/confirmation`,
      cancelUrl: `${location.origin}/events/${eventId}/tickets`,
    },
  });
  const { orderId, redirectUrl, expiresAt } = await body(request).catch((error: unknown) => {
    // If a retry fails with a transient error, the first attempt may still hold tickets.
    const wasNotApplied = error instanceof ApiError && !error.isOutcomeUnknown;
    if (isRetry ? isRejection(error) : wasNotApplied) updatePurchase({});
    throw error;
  });
  const hold = { items, key, orderId, url: redirectUrl, until: expiresAt * 1_000 };
  updatePurchase({ hold });
  return hold;
}

/** Returns whether the server definitely rejected the checkout, so that no tickets are held. */
function isRejection(error: unknown): boolean {
  return error instanceof ApiError && (!error.isTransient || error.code === "cool-down");
}

/** Returns the buyer's name, which is the default attendee name. */
export function buyerName(): string {
  return session.value?.profile.name ?? "";
}

function savePurchase(eventId: string, purchase: Purchase): Purchase {
  setUserItem(storageKey(eventId), purchase);
  return purchase;
}

function areItemsEqual(a: Item[] | undefined, b: Item[]): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function storageKey(eventId: string): string {
  return `purchase:${userId.value}:${eventId}`;
}
