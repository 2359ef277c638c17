/** What the box office can sell at a time, and for how much. Amounts are in minor units. */
import type { BoxOfficeState, Offer, SaleLine } from "@/ticketing/box-office/api";
import type { StoredEntry } from "@/ticketing/box-office/store";
import type { Rules } from "@/ticketing/scanner/protocol";

/** An offer at one moment. `left` and `allotment` exclude the sales that are not uploaded yet. */
export type CurrentOffer = Omit<Offer, "prices"> & { price: number; until?: number | null };

/** The ticket of a guest who missed the cut-off, and the type that they were offered. */
export interface LateGuest {
  ticketId: string;
  typeId: string;
}

export const MAX_TICKETS_PER_SALE = 50;

/** Returns the offers that have a price at a time. A late guest's place adds to their offer. */
export function currentOffers(
  state: BoxOfficeState,
  queue: readonly StoredEntry[],
  at: number,
  guest?: LateGuest,
): CurrentOffer[] {
  const isReplaced = queue.some(({ input }) => input.replacesTicketId === guest?.ticketId);
  const unsentLines = queue.flatMap(({ input }) => input.lines ?? []);
  return state.offers.flatMap(({ prices, ...offer }) => {
    const price = prices.find(({ until }) => at < (until ?? Infinity));
    if (!price) return [];
    const unsent = countTickets(unsentLines.filter(({ typeId }) => typeId === offer.typeId));
    const ownPlace = Number(guest?.typeId === offer.typeId && !isReplaced);
    const left = Math.max(offer.left - unsent, 0) + ownPlace;
    const allotment = Math.max(offer.allotment - unsent, 0) + ownPlace;
    return [{ ...offer, left, allotment, price: price.amount, until: price.until }];
  });
}

/** Returns why no ticket may be sold. The door's times also apply while the state is outdated. */
export function closedReason(state: BoxOfficeState, rules: Rules, at: number) {
  if (rules.isCancelled || state.closedReason === "cancelled") return "cancelled";
  if (state.closedReason === "sales-stopped") return "sales-stopped";
  if (at < (rules.validFrom ?? 0)) return "too-early";
  return at >= (rules.validUntil ?? Infinity) ? "too-late" : undefined;
}

/** Returns the offer for a guest who missed the cut-off: their own type, or else the cheapest. */
export function offerAfterCutOff(offers: CurrentOffer[], typeId: string): CurrentOffer | undefined {
  const byPrice = [...offers].sort((a, b) => a.price - b.price);
  // The guest's own place is unused, so a sold-out type is offered too.
  const own = byPrice.find((offer) => offer.typeId === typeId);
  return own ?? byPrice.find(({ left }) => left > 0) ?? byPrice[0];
}

export function countTickets(lines: readonly { quantity: number }[]): number {
  return lines.reduce((sum, { quantity }) => sum + quantity, 0);
}

export function totalOf(lines: readonly SaleLine[]): number {
  return lines.reduce((sum, { quantity, unitPrice }) => sum + quantity * unitPrice, 0);
}
