/** When the app offers a waiting list or a resale. The server makes the final decision. */
import type { components } from "@/api/types/ticketing";
import { serverNow } from "@/kit/clock";
import { parseUtc } from "@/kit/time";
import { isUnused } from "@/ticketing/ticketStatus";
import type { Ticket, TicketType } from "@/ticketing/types";

export type Entry = components["schemas"]["WaitingListEntryView"];
export type SaleTerms = components["schemas"]["EventView"];

/** Tickets that are reserved for the user until `expiresAt`. */
export interface Offer {
  ticketTypeId: string;
  quantity: number;
  expiresAt: string;
}

/** The list closes this long before the event starts. */
const CLOSING_LEAD_MS = 2 * 60 * 60_000;
/** The largest party in the quantity menu. */
const MAX_PARTY = 10;

export function isActive({ status }: Entry): boolean {
  return status === "waiting" || status === "offered";
}

/** Returns the open offers. The status decides, because the device's clock may be wrong. */
export function openOffers(entries: Entry[]): Offer[] {
  return entries.flatMap(({ status, ticketTypeId, quantity, offerExpiresAt }) =>
    status === "offered" && offerExpiresAt
      ? [{ ticketTypeId, quantity, expiresAt: offerExpiresAt }]
      : [],
  );
}

/** Returns whether a ticket type is sold out and its waiting list is open. */
export function canJoin(type: TicketType, terms: SaleTerms, now = serverNow()): boolean {
  if (type.availableQuantity > 0 || !isSaleOpen(type, terms, now)) return false;
  return timeUntilStart(terms, now) > CLOSING_LEAD_MS;
}

/** Returns the largest number of tickets that a user can wait for. */
export function maxPartySize(type: TicketType, terms: SaleTerms): number {
  const limits = [type.buyerLimit, terms.buyerLimit, terms.capacity, type.totalQuantity];
  return Math.min(MAX_PARTY, ...limits.map((limit) => limit || MAX_PARTY));
}

/** Returns whether a ticket cost money. The price of a received ticket is hidden. */
export function costMoney({ isReceived, isFree, price }: Ticket): boolean {
  return isReceived ? !isFree : price.amount > 0;
}

/** Returns whether a ticket is valid, cost money, and has a type that may be sold out. */
export function canResell(
  ticket: Ticket,
  type: TicketType,
  terms: SaleTerms,
  now = serverNow(),
): boolean {
  if (!isUnused(ticket, terms.date, now) || !costMoney(ticket)) return false;
  if (terms.allowsResale === false) return false;
  // Other listed tickets are both available and allotted, and do not prevent a resale.
  const mayBeSoldOut = type.availableQuantity <= (type.allottedQuantity ?? 0);
  return mayBeSoldOut && isSaleOpen(type, terms, now) && timeUntilStart(terms, now) > 0;
}

function isSaleOpen(type: TicketType, terms: SaleTerms, now: number): boolean {
  if (terms.status !== "PUBLISHED" || terms.salesStopped || type.isHidden) return false;
  if (terms.paidSalesStopped && type.price > 0) return false;
  if (type.saleStart && now < parseUtc(type.saleStart).getTime()) return false;
  return !type.saleEnd || now < parseUtc(type.saleEnd).getTime();
}

function timeUntilStart({ date }: SaleTerms, now: number): number {
  return date ? parseUtc(date).getTime() - now : Infinity;
}
