/** What is sold for an event, as it is typed. */
import type { components } from "@/api/types/ticketing";
import type { When } from "@/events/editor/when/when";
import { instantOf, wallTimeOf } from "@/events/editor/when/wallClock";

export type TicketType = components["schemas"]["TicketTypeView"];
export type TicketTypeBody = components["schemas"]["TicketTypeInput"];

export interface Phase {
  /** By the place's clock: `2026-10-25T02:30`. */
  until: string;
  price: number | null;
}

export interface TicketFields {
  /** Tells rows apart that have no id yet. */
  key: string;
  /** Empty until it is saved. */
  id: string;
  name: string;
  /** Other clients write it; it has no field here, and stays. */
  description?: string | null;
  price: number | null;
  quantity: number | null;
  buyerLimit: number | null;
  saleStart: string;
  saleEnd: string;
  phases: Phase[];
  /** Stored times, in UTC, that the fields cannot tell: with seconds, or in a repeated hour. */
  exactTimes?: string[];
  sold: number;
  /** Waiting for their payment. */
  held: number;
}

export function newTicket(name: string): TicketFields {
  return {
    key: crypto.randomUUID(),
    id: "",
    name,
    price: null,
    quantity: 100,
    buyerLimit: null,
    saleStart: "",
    saleEnd: "",
    phases: [],
    sold: 0,
    held: 0,
  };
}

/** Returns the fields of a type. */
export function ticketOf(type: TicketType, { timeZone }: When): TicketFields {
  const wall = (utc?: string | null) => (utc ? wallText(utc, timeZone) : "");
  const times = [type.saleStart, type.saleEnd, ...type.phases.map(({ until }) => until)];
  const isCut = (utc: string) => Date.parse(utc) !== Date.parse(utcOf(wall(utc), timeZone) ?? "");
  return {
    key: type.id,
    id: type.id,
    name: type.type,
    description: type.description,
    // Services of an earlier version do not tell it: then it is asked for, and never saved as 0.
    price: type.lastPrice ?? null,
    quantity: type.requestedQuantity ?? type.totalQuantity,
    buyerLimit: type.buyerLimit ?? null,
    saleStart: wall(type.saleStart),
    saleEnd: wall(type.saleEnd),
    phases: type.phases.map(({ until, price }) => ({ until: wall(until), price })),
    exactTimes: times.flatMap((utc) => (utc && isCut(utc) ? utc : [])),
    sold: type.soldQuantity - type.heldQuantity,
    held: type.heldQuantity,
  };
}

/** Returns a type as services take it. */
export function ticketBody(
  ticket: TicketFields,
  { timeZone }: When,
  currency: string,
): TicketTypeBody {
  const utc = (text: string) =>
    ticket.exactTimes?.find((one) => wallText(one, timeZone) === text) ?? utcOf(text, timeZone);
  return {
    type: ticket.name.trim(),
    description: ticket.description,
    price: ticket.price ?? 0,
    currency,
    quantity: ticket.quantity ?? 0,
    buyerLimit: ticket.buyerLimit || null,
    saleStart: utc(ticket.saleStart),
    saleEnd: utc(ticket.saleEnd),
    phases: ticket.phases.map(({ until, price }) => ({
      until: utc(until) ?? "",
      price: price ?? 0,
    })),
  };
}

/** Returns a ticket type whose schedule has moved with the event, given both local start times. */
export function rescheduled(
  ticket: TicketFields,
  oldStart: string,
  newStart: string,
): TicketFields {
  const shift = Date.parse(`${newStart}Z`) - Date.parse(`${oldStart}Z`);
  const move = (time: string) =>
    new Date(Date.parse(`${time}Z`) + shift).toJSON()?.slice(0, 16) ?? time;
  return {
    ...ticket,
    saleEnd: move(ticket.saleEnd),
    phases: ticket.phases.map((phase) => ({ ...phase, until: move(phase.until) })),
  };
}

const MAX_PRICE = 999_999.99;

export type TicketProblem = "name" | "twice" | "price" | "quantity" | "sale" | "phases";

/** Returns what keeps a type from being saved. */
export function ticketProblem(
  ticket: TicketFields,
  others: TicketFields[],
): TicketProblem | undefined {
  const name = folded(ticket);
  if (!name) return "name";
  if (others.some((other) => other.key !== ticket.key && folded(other) === name)) return "twice";
  if (!isPrice(ticket.price)) return "price";
  if (!ticket.quantity || ticket.quantity < 1) return "quantity";
  if (ticket.saleStart && ticket.saleEnd && ticket.saleStart >= ticket.saleEnd) return "sale";
  const ends = ticket.phases.map(({ until }) => until);
  const isInOrder = ends.every((end, index) => end && (!index || end > (ends[index - 1] ?? "")));
  return isInOrder && ticket.phases.every(({ price }) => isPrice(price)) ? undefined : "phases";
}

/** Tells whether a price can be charged: there are no parts of cents. */
function isPrice(price: number | null): boolean {
  return price !== null && price <= MAX_PRICE && Number(price.toFixed(2)) === price;
}

/** Returns a name as services compare it. */
export function folded({ name }: { name: string }): string {
  return name.trim().toLowerCase();
}

function utcOf(text: string, timeZone: string): string | null {
  const [day, time] = text.split("T");
  return day && time ? `${instantOf({ day, time, isSecond: false }, timeZone)}Z` : null;
}

function wallText(utc: string, timeZone: string): string {
  const { day, time } = wallTimeOf(utc, timeZone);
  return `${day}T${time}`;
}
