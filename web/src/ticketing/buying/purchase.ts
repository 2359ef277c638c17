/**
 * Creates an order exactly once, despite double clicks, multiple tabs and lost responses.
 *
 * The selected tickets and the order's idempotency key stay in user storage until the order is
 * paid. A guest buyer's are in sessionStorage.
 */
import { shallowRef } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { serverNow } from "@/kit/clock";
import { language } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import { removeUserItem, setUserItem, getUserItem } from "@/kit/userStorage";
import { areTicked, forgetTicks, optIns } from "@/ticketing/audience/optIns";
import { fillCart, forgetCart, keepCartIfMatching, releaseCart } from "@/ticketing/buying/cart";
import { checkoutUrl, type Promotion } from "@/ticketing/buying/promotion";
import { bearer, cancelGuestOrder, guestApi } from "@/ticketing/guest-checkout/api";
import { rememberOrder } from "@/ticketing/guest-checkout/deviceOrders";
import { forgetGuestBuyer, loadGuestBuyer } from "@/ticketing/guest-checkout/storage";
import { isTable, tableQuery } from "@/ticketing/tables/party";
import { forgetDraft, type Answers } from "@/ticketing/questions/answers";
import { session, userId } from "@/users/session";

export type Item = components["schemas"]["ItemInput"];
export type Prices = components["schemas"]["QuoteView"];
type ShownTerms = Pick<
  components["schemas"]["PurchaseInput"],
  "expectedTotal" | "expectedCurrency" | "expectedRefundPolicy"
>;

interface Selection {
  items: Item[];
  key: string;
}

/** A selection as it was sent. A repeated request must send the same values. */
interface Attempt extends Selection {
  promotion?: Promotion;
  answers?: Answers;
  /** The name and email address of a guest buyer. */
  guest?: string;
  language?: string;
  cartToken?: string;
  /** Whether the cart's token authenticates a guest buyer who has not confirmed the address. */
  isUnconfirmed?: boolean;
}

/** Tickets reserved for an order that awaits payment. */
export interface Hold extends Attempt {
  orderId: string;
  /** The secret that opens a guest buyer's order. */
  orderToken?: string;
  /** The URL of the payment page, or of the queue for it. */
  url: string;
  /** When the hold expires, in milliseconds since the epoch. */
  until: number;
  /** What the order costs. Later price changes do not apply to it. */
  prices?: Prices;
  /** The organizations that the buyer subscribes to by paying. */
  optInIds?: string[];
}

interface Purchase extends Selection {
  /** The hold from the last checkout. Its items may differ from the current selection. */
  hold?: Hold;
  /** A checkout request with an unknown outcome. The server may be holding its tickets. */
  unconfirmed?: Attempt;
}

const MAX_TRIES = 10;
/** Counts the changes of stored purchases, because the browser's storage is not reactive. */
const revision = shallowRef(0);

/** Returns the user's unpaid purchase for an event, or `null` if there is none. */
export function loadPurchase(eventId: string): Purchase | null {
  if (userId.value) return getUserItem<Purchase>(storageKey(eventId));
  return tabStorage.getJson<Purchase>(storageKey(eventId));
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
  return unconfirmed?.items ?? (hold && serverNow() < hold.until ? hold.items : []);
}

/** Returns the user's hold unless it has expired. A computed value follows its changes. */
export function currentHold(eventId: string): Hold | undefined {
  void revision.value;
  const hold = loadPurchase(eventId)?.hold;
  return hold && serverNow() < hold.until ? hold : undefined;
}

/** Returns whether `buy` would return this hold for a selection, instead of replacing it. */
export function resumesHold(hold: Hold, items: Item[], code?: string): boolean {
  const guest = userId.value ? undefined : describeGuest();
  return areItemsEqual(hold.items, items) && hold.promotion?.code === code && hold.guest === guest;
}

/** Stores a selection with a new idempotency key, so that the next checkout creates a new order. */
export function startNewOrder(eventId: string, items: Item[]): Purchase {
  return savePurchase(eventId, { items, key: crypto.randomUUID() });
}

export function clearPurchase(eventId: string): void {
  if (userId.value) removeUserItem(storageKey(eventId));
  else tabStorage.removeItem(storageKey(eventId));
  forgetTicks(eventId);
  forgetDraft(eventId);
  revision.value += 1;
}

/** Stores the payment page and the deadline that a hold got when it left the queue. */
export function updateHold(eventId: string, checkout: components["schemas"]["CheckoutView"]): void {
  const purchase = loadPurchase(eventId);
  if (purchase?.hold?.orderId !== checkout.orderId) return;
  const hold = { ...purchase.hold, url: checkout.redirectUrl, until: checkout.expiresAt * 1_000 };
  savePurchase(eventId, { ...purchase, hold });
}

/** Forgets the selection and the guest's details, if this tab has placed the order. */
export function finishGuestPurchase(eventId: string, orderId: string): void {
  if (loadPurchase(eventId)?.hold?.orderId !== orderId) return;
  clearPurchase(eventId);
  forgetGuestBuyer();
  tabStorage.removeItem(visitorSelectionKey(eventId));
}

/**
 * Reserves tickets and returns the hold with its payment URL. Releases any different earlier hold.
 * @param onWait Called before waiting to retry when the server is overloaded.
 * @throws {ApiError} if the tickets cannot be reserved, or were reserved for another total than the
 * shown one (code `price-changed`). The hold is stored then, so that its prices can be shown.
 */
export async function buy(
  eventId: string,
  items: Item[],
  onWait: () => void,
  shownTerms?: ShownTerms,
  promotion: Promotion = {},
  answers: Answers = {},
): Promise<Hold> {
  const { key, unconfirmed, hold } = saveSelection(eventId, items);
  const guest = userId.value ? undefined : describeGuest();
  const earlier = [unconfirmed, hold].find((candidate) => candidate?.key === key);
  // Another code, guest or answer needs a new order. Another `ref` or source does not.
  const hasLostToken = guest && earlier && !earlier.isUnconfirmed && !guestToken();
  const isChanged =
    earlier &&
    (earlier.promotion?.code !== promotion.code ||
      earlier.guest !== guest ||
      hasLostToken ||
      JSON.stringify(earlier.answers ?? {}) !== JSON.stringify(answers));
  let attempt = isChanged ? undefined : earlier;
  let attemptKey = isChanged ? crypto.randomUUID() : key;
  if (unconfirmed && unconfirmed.key !== attemptKey) {
    await createCheckoutSession(eventId, unconfirmed).catch((error: unknown) => {
      const isOver =
        error instanceof ApiError &&
        (hasEnded(error, unconfirmed) || (guest && error.status === 401));
      if (!isOver && !isRejection(error)) throw error;
    });
  }
  if (loadPurchase(eventId)?.hold?.key !== attemptKey) await releaseHold(eventId);
  savePurchase(eventId, { ...loadPurchase(eventId), items, key: attemptKey });
  for (let tries = 1; ; tries += 1) {
    try {
      attempt ??= await withCart(eventId, { items, key: attemptKey, promotion, guest, answers });
      return await createCheckoutSession(eventId, attempt, shownTerms);
    } catch (error) {
      if (!(error instanceof ApiError) || tries === MAX_TRIES) throw error;
      if (hasEnded(error, attempt)) {
        await releaseCart(eventId);
        attemptKey = startNewOrder(eventId, items).key;
        attempt = undefined;
      } else if (error.retryAfter && !isRejection(error)) {
        onWait();
        await new Promise((resolve) => setTimeout(resolve, error.retryAfter * 1_000));
      } else throw error;
    }
  }
}

/**
 * Returns the payment URL of a hold, once its order has the consent that the page shows.
 * @throws {ApiError} if the consent could not be changed.
 */
export async function resumePayment(eventId: string, hold: Hold): Promise<string> {
  const stored = loadPurchase(eventId)?.hold;
  const latest = stored?.orderId === hold.orderId ? stored : hold;
  return areTicked(latest.optInIds)
    ? latest.url
    : (await createCheckoutSession(eventId, latest)).url;
}

/** Completes a new attempt. A guest buyer without a confirmed address cannot order without a cart. */
async function withCart(eventId: string, attempt: Attempt): Promise<Attempt> {
  const isUnconfirmed = !userId.value && !guestToken();
  if (isUnconfirmed && isTable(attempt.items))
    throw new ApiError(403, "table", "", "confirmation-required");
  const getCart = isUnconfirmed ? fillCart : keepCartIfMatching;
  const cart = await getCart(eventId, attempt.items, attempt.promotion?.code);
  return { ...attempt, language: language.value, cartToken: cart?.token, isUnconfirmed };
}

/** Returns whether an attempt's order or cart is no longer open, so that a new one is needed. */
function hasEnded({ code, status }: ApiError, attempt?: Attempt): boolean {
  if (!attempt?.cartToken) return code === "conflict";
  return ["conflict", "key-reused"].includes(code) || (status === 401 && !!attempt.isUnconfirmed);
}

/**
 * Cancels the user's unpaid order to release its tickets. The selection is preserved.
 * @throws {ApiError} with code `paid-meanwhile` if the order has already been paid.
 */
export async function releaseHold(eventId: string): Promise<void> {
  const { items = [], hold } = loadPurchase(eventId) ?? {};
  if (!hold) return;
  const isCancelled = await cancelOrder(hold);
  startNewOrder(eventId, items);
  if (!isCancelled) throw new ApiError(409, "paid", "", "paid-meanwhile");
}

/** Cancels an order if it is still unpaid. Returns whether it no longer holds tickets. */
async function cancelOrder({ orderId, orderToken }: Hold): Promise<boolean> {
  if (orderToken) {
    return cancelGuestOrder({ orderId, token: orderToken }).catch((error: unknown) => {
      // The order was erased or claimed, which must not block a new purchase.
      if (error instanceof ApiError && error.status === 401) return true;
      throw error;
    });
  }
  const params = { path: { order_id: orderId } };
  const order = await body(ticketing.POST("/orders/{order_id}/cancellation", { params }));
  return order.status.value === "CANCELLED";
}

async function createCheckoutSession(
  eventId: string,
  attempt: Attempt,
  shownTerms?: ShownTerms,
): Promise<Hold> {
  const { items, key } = attempt;
  const updatePurchase = (changes: Partial<Purchase>) =>
    savePurchase(eventId, {
      items,
      key,
      ...loadPurchase(eventId),
      unconfirmed: undefined,
      ...changes,
    });
  const isRetry = loadPurchase(eventId)?.unconfirmed?.key === key;
  updatePurchase({ unconfirmed: attempt });
  const optInIds = optIns.value.map(({ organizationId }) => organizationId);
  const checkout = await sendCheckout(eventId, attempt, shownTerms).catch((error: unknown) => {
    // If a retry fails with a transient error, the first attempt may still hold tickets.
    const wasNotApplied = error instanceof ApiError && !error.isOutcomeUnknown;
    if (isRetry ? isRejection(error) : wasNotApplied) updatePurchase({});
    throw error;
  });
  const { orderId, orderToken, redirectUrl, expiresAt, prices } = checkout;
  const hold = {
    ...attempt,
    orderId,
    orderToken: orderToken ?? undefined,
    url: redirectUrl,
    until: expiresAt * 1_000,
    prices: prices ?? undefined,
    optInIds,
  };
  updatePurchase({ hold });
  if (attempt.cartToken) forgetCart(eventId);
  if (orderToken) rememberOrder({ id: orderId, token: orderToken, eventId });
  // A repeated request returns the first order, and the server accepts some lower totals.
  const shownTotal = shownTerms?.expectedTotal;
  if (prices && shownTotal !== undefined && prices.total.amount !== shownTotal)
    throw new ApiError(409, "price", "", "price-changed");
  return hold;
}

function sendCheckout(
  eventId: string,
  { items, key, promotion = {}, answers, language, cartToken, isUnconfirmed }: Attempt,
  shownTerms?: ShownTerms,
): Promise<components["schemas"]["CheckoutView"]> {
  // In a rush, the response leads to the queue's page, which shows the buyer's progress.
  const params = { header: { "Idempotency-Key": key, Prefer: "respond-async" } };
  // The buyer may come back in another browser, which does not know the language.
  const site = language ? `${location.origin}/${language}` : location.origin;
  const input = {
    ...shownTerms,
    ...promotion,
    ...answers,
    language,
    cartToken,
    optIns: optIns.value.length ? optIns.value.map(({ token }) => token) : undefined,
    items: items.map((item) => ({ ...item, attendeeName: item.attendeeName || buyerName() })),
    cancelUrl: checkoutUrl(site, eventId, promotion, tableQuery(items)),
  };
  if (userId.value) {
    const successUrl = `${site}/orders/{ORDER_ID}/confirmation`;
    const purchase = { ...input, successUrl, userId: userId.value };
    return body(ticketing.POST("/checkout-sessions", { params, body: purchase }));
  }
  // The payment provider receives this URL, so it has a token that expires soon.
  const successUrl = `${site}/guest/orders/{ORDER_ID}#return={RETURN_TOKEN}`;
  const email = isUnconfirmed ? loadGuestBuyer().address.email : undefined;
  const headers = bearer((isUnconfirmed ? cartToken : guestToken()) ?? "");
  const purchase = { ...input, successUrl, email };
  return body(guestApi.POST("/checkout-sessions", { params, headers, body: purchase }));
}

/** Returns a token that proves the guest's address, if there is one. */
function guestToken(): string | undefined {
  const { offerToken, address } = loadGuestBuyer();
  return offerToken ?? address.token;
}

function describeGuest(): string {
  const { name, address } = loadGuestBuyer();
  return `${name} <${address.email}>`;
}

/** Returns whether the server definitely rejected the checkout, so that no tickets are held. */
function isRejection(error: unknown): boolean {
  if (!(error instanceof ApiError)) return false;
  return !error.isTransient || ["cool-down", "too-many-guesses"].includes(error.code);
}

/** Returns the buyer's name, which is the default attendee name. */
export function buyerName(): string {
  return userId.value ? (session.value?.profile.name ?? "") : loadGuestBuyer().name;
}

function savePurchase(eventId: string, purchase: Purchase): Purchase {
  if (userId.value) setUserItem(storageKey(eventId), purchase);
  else tabStorage.setItem(storageKey(eventId), JSON.stringify(purchase));
  revision.value += 1;
  return purchase;
}

function areItemsEqual(a: Item[] | undefined, b: Item[]): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** Returns the sessionStorage key of a visitor's selection, which survives a sign-in. */
export function visitorSelectionKey(eventId: string): string {
  return `selection:${eventId}`;
}

function storageKey(eventId: string): string {
  return `purchase:${userId.value}:${eventId}`;
}
