/** The form model for ticket types. */
import type { components } from "@/api/types/ticketing";
import type { Schedule } from "@/events/editor/schedule/schedule";
import { toUtc, toWallTime } from "@/events/editor/schedule/wallClock";
import { maxAmount } from "@/kit/money";
import { phaseEnd } from "@/ticketing/phases";
import { soldCount } from "@/ticketing/soldCount";

export type TicketType = components["schemas"]["TicketTypeView"];
export type TicketTypeBody = components["schemas"]["TicketTypeInput"];

/** A price phase. It ends at a time, at a quantity, or at whichever comes first. */
export interface Phase {
  /** The label that buyers see, such as "Early bird". */
  name?: string;
  /** The end in the venue's local time, such as `2026-10-25T02:30`, or "". */
  until: string;
  /** The number of tickets at which the phase ends, including those of earlier phases. */
  quantity?: number;
  price: number | null;
}

export interface TicketFields {
  /** Identifies the form row, including rows that have no server ID yet. */
  key: string;
  /** The server ID, which is empty until the ticket type is saved. */
  id: string;
  name: string;
  /** Not editable in this app. The value set by other API clients is preserved. */
  description?: string | null;
  /** The organizer's regular price. It never includes a fee that is passed on to the buyer. */
  price: number | null;
  /** The VAT included in the price, in percent. It is `null` while the input is not a number. */
  vatRate: number | null;
  passesFee: boolean;
  /** Whether buyers need a promo code. */
  isHidden: boolean;
  /** Whether the type goes on general sale without being offered to other types' waiting lists. */
  skipsWaitingLists?: boolean;
  quantity: number | null;
  buyerLimit: number | null;
  saleStart: string;
  saleEnd: string;
  phases: Phase[];
  /** Stored UTC times that the inputs cannot represent: with seconds, or in a repeated DST hour. */
  exactTimes?: string[];
  sold: number;
  /** The number of tickets held for unpaid orders. */
  held: number;
}

/** Returns an empty ticket type with the VAT rate and fee option of the previous one, if any. */
export function newTicket(name: string, previous?: TicketFields): TicketFields {
  return {
    key: crypto.randomUUID(),
    id: "",
    name,
    price: null,
    vatRate: previous?.vatRate ?? 0,
    passesFee: previous?.passesFee ?? false,
    isHidden: false,
    quantity: 100,
    buyerLimit: null,
    saleStart: "",
    saleEnd: "",
    phases: [],
    sold: 0,
    held: 0,
  };
}

/** Converts a ticket type from the API to form values. */
export function toTicketFields(type: TicketType, { timeZone }: Schedule): TicketFields {
  const toLocal = (utc?: string | null) => (utc ? utcToLocal(utc, timeZone) : "");
  const times = [type.saleStart, type.saleEnd, ...type.phases.map(phaseEnd)];
  const losesPrecision = (utc: string) =>
    Date.parse(utc) !== Date.parse(localToUtc(toLocal(utc), timeZone) ?? "");
  return {
    key: type.id,
    id: type.id,
    name: type.type,
    description: type.description,
    price: type.lastPrice,
    vatRate: type.vatRate,
    passesFee: type.passesFee,
    isHidden: type.isHidden ?? false,
    skipsWaitingLists: type.skipsWaitingLists ?? undefined,
    quantity: type.requestedQuantity ?? type.totalQuantity,
    buyerLimit: type.buyerLimit ?? null,
    saleStart: toLocal(type.saleStart),
    saleEnd: toLocal(type.saleEnd),
    phases: type.phases.map((phase) => ({
      name: phase.name ?? undefined,
      until: toLocal(phaseEnd(phase)),
      quantity: phase.quantity ?? undefined,
      price: phase.price,
    })),
    exactTimes: times.flatMap((utc) => (utc && losesPrecision(utc) ? utc : [])),
    sold: soldCount(type),
    held: type.heldQuantity,
  };
}

/** Builds the request body for a ticket type. */
export function ticketBody(
  ticket: TicketFields,
  { timeZone }: Schedule,
  currency: string,
): TicketTypeBody {
  const utc = (text: string) =>
    ticket.exactTimes?.find((time) => utcToLocal(time, timeZone) === text) ??
    localToUtc(text, timeZone);
  return {
    type: ticket.name.trim(),
    description: ticket.description,
    price: ticket.price ?? 0,
    currency,
    vatRate: ticket.vatRate ?? 0,
    passesFee: ticket.passesFee,
    isHidden: ticket.isHidden,
    servesWaitingLists: !ticket.skipsWaitingLists,
    quantity: ticket.quantity ?? 0,
    buyerLimit: ticket.buyerLimit || null,
    saleStart: utc(ticket.saleStart),
    saleEnd: utc(ticket.saleEnd),
    phases: ticket.phases.map(({ name, until, quantity, price }) => ({
      name: name?.trim() || undefined,
      until: utc(until) ?? undefined,
      quantity,
      price: price ?? 0,
    })),
  };
}

/**
 * Returns a ticket type whose schedule has moved with the event, given both local start times.
 *
 * Times move on the venue's clock, so daylight saving does not change them. The sale start moves
 * only in a draft, because postponing a published event must not interrupt its sale.
 */
export function rescheduleTicket(
  ticket: TicketFields,
  oldStart: string,
  newStart: string,
  isDraft: boolean,
): TicketFields {
  const shift = Date.parse(`${newStart}Z`) - Date.parse(`${oldStart}Z`);
  const move = (time: string) =>
    new Date(Date.parse(`${time}Z`) + shift).toJSON()?.slice(0, 16) ?? time;
  return {
    ...ticket,
    saleStart: isDraft ? move(ticket.saleStart) : ticket.saleStart,
    saleEnd: move(ticket.saleEnd),
    phases: ticket.phases.map((phase) => ({ ...phase, until: move(phase.until) })),
  };
}

/** Returns whether a ticket type costs money, at its regular price or in any price phase. */
export function isPaidTicket({ price, phases }: TicketFields): boolean {
  return Boolean(price) || phases.some((phase) => phase.price);
}

const MAX_VAT_RATE = 50;

export type TicketProblem =
  "name" | "twice" | "price" | "maxPrice" | "vat" | "quantity" | "sale" | "phases";

/** Returns a ticket type's first validation error, or undefined if the type is valid. */
export function validateTicket(
  ticket: TicketFields,
  others: TicketFields[],
  currency = "USD",
): TicketProblem | undefined {
  const name = normalizedName(ticket);
  if (!name) return "name";
  if (others.some((other) => other.key !== ticket.key && normalizedName(other) === name))
    return "twice";
  if (!isValidPrice(ticket.price)) return "price";
  if ([ticket, ...ticket.phases].some(({ price }) => (price ?? 0) > maxAmount(currency)))
    return "maxPrice";
  if (!isValidVatRate(ticket.vatRate)) return "vat";
  if (!ticket.quantity || ticket.quantity < 1) return "quantity";
  if (ticket.saleStart && ticket.saleEnd && ticket.saleStart >= ticket.saleEnd) return "sale";
  return arePhasesValid(ticket.phases) ? undefined : "phases";
}

/** Returns whether each phase has a price and an end, and both kinds of end increase. */
function arePhasesValid(phases: Phase[]): boolean {
  const times = phases.flatMap(({ until }) => until || []);
  const quantities = phases.flatMap(({ quantity }) => quantity ?? []);
  return (
    phases.every(({ until, quantity, price }) => (until || quantity) && isValidPrice(price)) &&
    times.every((time, index) => time > (times[index - 1] ?? "")) &&
    quantities.every((quantity, index) => quantity > (quantities[index - 1] ?? 0))
  );
}

/** Returns whether a price is set and has at most two decimals. */
function isValidPrice(price: number | null): boolean {
  return price !== null && Number(price.toFixed(2)) === price;
}

function isValidVatRate(rate: number | null): boolean {
  return rate !== null && rate <= MAX_VAT_RATE && Number(rate.toFixed(2)) === rate;
}

/** Normalizes a ticket type's name for case-insensitive comparison. */
export function normalizedName({ name }: { name: string }): string {
  return name.trim().toLowerCase();
}

function localToUtc(text: string, timeZone: string): string | null {
  const [day, time] = text.split("T");
  return day && time ? `${toUtc({ day, time, isSecondOccurrence: false }, timeZone)}Z` : null;
}

function utcToLocal(utc: string, timeZone: string): string {
  const { day, time } = toWallTime(utc, timeZone);
  return `${day}T${time}`;
}
