/** The limits that the ticket types of one order share. The server has the final say. */
import { MAX_TICKETS, maxQuantity } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";
import type { SaleTerms } from "@/ticketing/waiting-list/rules";

export type Limits = Pick<SaleTerms, "buyerLimit" | "capacity">;

/** The server's limit for an event without one. A type with a higher limit is exempt from it. */
const DEFAULT_BUYER_LIMIT = 10;

/** Returns an upper bound, because hidden types, tables and guest lists also take places. */
function placesLeft(types: TicketType[], { capacity }: Limits): number {
  const taken = (type: TicketType) =>
    type.totalQuantity -
    type.availableQuantity -
    (type.withheldQuantity ?? 0) -
    (type.resaleQuantity ?? 0);
  return types.reduce((left, type) => left - taken(type), capacity ?? Infinity);
}

/** Returns how many tickets of a type fit into an order, beside the chosen ones of other types. */
export function roomFor(
  type: TicketType,
  types: TicketType[],
  limits: Limits,
  chosen: (other: TicketType) => number,
): number {
  const isLimited = ({ buyerLimit }: TicketType) =>
    Boolean(limits.buyerLimit) || (buyerLimit ?? 0) <= DEFAULT_BUYER_LIMIT;
  const others = types.filter(({ id }) => id !== type.id);
  const total = (counted: TicketType[]) => counted.reduce((sum, other) => sum + chosen(other), 0);
  const inOrder = Math.min(placesLeft(types, limits), MAX_TICKETS) - total(others);
  const forBuyer = isLimited(type)
    ? (limits.buyerLimit ?? DEFAULT_BUYER_LIMIT) - total(others.filter(isLimited))
    : Infinity;
  return Math.max(Math.min(maxQuantity(type), inOrder, forBuyer), 0);
}

/** Omits the tickets that one order cannot have. Earlier types have priority. */
export function withinLimits<Item extends { ticketTypeId: string }>(
  items: Item[],
  types: TicketType[],
  limits: Limits,
): Item[] {
  const ofType = (list: Item[], { id }: TicketType) =>
    list.filter(({ ticketTypeId }) => ticketTypeId === id);
  return types.reduce<Item[]>((kept, type) => {
    const room = roomFor(type, types, limits, (other) => ofType(kept, other).length);
    return [...kept, ...ofType(items, type).slice(0, room)];
  }, []);
}
