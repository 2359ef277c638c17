/**
 * Buying, so that an order is made once: by two clicks, in two tabs, or after an answer got lost.
 *
 * What somebody chose is kept on their machine with the key of its order until it is paid.
 */
import { body, ticketing } from "@/api/client";
import { Failure } from "@/api/failure";
import type { components } from "@/api/types/ticketing";
import { forgetOwn, keepOwn, own } from "@/kit/ownStorage";
import { session, userId } from "@/users/session";

export type Item = components["schemas"]["ItemInput"];
type ShownPrice = Pick<
  components["schemas"]["PurchaseInput"],
  "expectedTotal" | "expectedCurrency"
>;

interface Choice {
  items: Item[];
  key: string;
}

/** Tickets that wait for their payment. */
export interface Hold extends Choice {
  orderId: string;
  /** Where they are paid. */
  url: string;
  /** Until when, in milliseconds. */
  until: number;
}

interface Purchase extends Choice {
  /** What was chosen last time, maybe something else. */
  hold?: Hold;
  /** What was sent and not answered: it may be held, too. */
  unanswered?: Choice;
}

const MAX_TRIES = 10;

/** Returns what the user chose at an event and has not paid, `null` for nothing. */
export function recall(eventId: string): Purchase | null {
  return own<Purchase>(place(eventId));
}

/** Keeps what is chosen; something else than before, or than what is held, is another order. */
export function choose(eventId: string, items: Item[]): Purchase {
  const kept = recall(eventId);
  const known = [kept, kept?.hold, kept?.unanswered].find((one) => isSame(one?.items, items));
  return keep(eventId, { ...kept, items, key: known?.key ?? crypto.randomUUID() });
}

/** Returns the tickets that may wait for the user's payment, and so are no one else's. */
export function held(eventId: string): Item[] {
  const { hold, unanswered } = recall(eventId) ?? {};
  return unanswered?.items ?? (hold && Date.now() < hold.until ? hold.items : []);
}

/** Makes the next purchase a new order, whatever is chosen. */
export function begin(eventId: string, items: Item[]): Purchase {
  return keep(eventId, { items, key: crypto.randomUUID() });
}

export function forget(eventId: string): void {
  forgetOwn(place(eventId));
}

/**
 * Holds tickets and returns where they are paid; others that were held before are given up.
 * @param onWait called while so many buy that this has to wait.
 * @throws {Failure} when they cannot be had.
 */
export async function buy(
  eventId: string,
  items: Item[],
  onWait: () => void,
  shown?: ShownPrice,
): Promise<Hold> {
  const { key, unanswered } = choose(eventId, items);
  if (unanswered && unanswered.key !== key) {
    await send(eventId, unanswered).catch((error: unknown) => {
      if (!isRefusal(error)) throw error;
    });
  }
  if (recall(eventId)?.hold?.key !== key) await giveUp(eventId);
  let purchase = choose(eventId, items);
  for (let tries = 1; ; tries += 1) {
    try {
      return await send(eventId, purchase, shown);
    } catch (error) {
      if (!(error instanceof Failure) || tries === MAX_TRIES) throw error;
      if (error.code === "conflict") {
        // The order of this key has ended meanwhile.
        purchase = begin(eventId, items);
      } else if (error.wait && !isRefusal(error)) {
        onWait();
        await new Promise((resolve) => setTimeout(resolve, error.wait * 1_000));
      } else throw error;
    }
  }
}

/**
 * Frees the tickets that wait for the user's payment; what is chosen stays.
 * @throws {Failure} `paid-meanwhile` where that is too late.
 */
export async function giveUp(eventId: string): Promise<void> {
  const { items = [], hold } = recall(eventId) ?? {};
  if (!hold) return;
  const params = { path: { order_id: hold.orderId } };
  const order = await body(ticketing.POST("/orders/{order_id}/cancellation", { params }));
  begin(eventId, items);
  if (order.status.value !== "CANCELLED") throw new Failure(409, "paid", "", "paid-meanwhile");
}

async function send(eventId: string, { items, key }: Choice, shown?: ShownPrice): Promise<Hold> {
  const note = (part: Partial<Purchase>) =>
    keep(eventId, { items, key, ...recall(eventId), unanswered: undefined, ...part });
  const isRepeated = recall(eventId)?.unanswered?.key === key;
  note({ unanswered: { items, key } });
  const answer = ticketing.POST("/checkout-sessions", {
    params: { header: { "Idempotency-Key": key } },
    body: {
      userId: userId.value,
      ...shown,
      items: items.map((item) => ({ ...item, attendeeName: item.attendeeName || ownName() })),
      // Without a language: the same order in another one is still the same.
      successUrl: `${location.origin}/tickets?paid=${eventId}`,
      cancelUrl: `${location.origin}/events/${eventId}/tickets`,
    },
  });
  const { orderId, redirectUrl, expiresAt } = await body(answer).catch((error: unknown) => {
    // A request that was turned away holds nothing, but says nothing of the one before it.
    const wasNotDone = error instanceof Failure && !error.isInDoubt;
    if (isRepeated ? isRefusal(error) : wasNotDone) note({});
    throw error;
  });
  const hold = { items, key, orderId, url: redirectUrl, until: expiresAt * 1_000 };
  note({ hold });
  return hold;
}

/** Tells whether the service said no, so that nothing is held. */
function isRefusal(error: unknown): boolean {
  return error instanceof Failure && (!error.isTransient || error.code === "cool-down");
}

/** The name that is on tickets without another one. */
export function ownName(): string {
  return session.value?.profile.name ?? "";
}

function keep(eventId: string, purchase: Purchase): Purchase {
  keepOwn(place(eventId), purchase);
  return purchase;
}

function isSame(one: Item[] | undefined, other: Item[]): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

function place(eventId: string): string {
  return `purchase:${userId.value}:${eventId}`;
}
