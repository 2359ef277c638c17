/** The table that a buyer has chosen. The checkout's URL holds it as `zone`, `rate` and `guests`. */
import type { LocationQuery } from "vue-router";
import type { Item } from "@/ticketing/buying/purchase";
import type { Rate, Zone } from "@/ticketing/tables/zones";
import type { TicketType } from "@/ticketing/types";

export interface Party {
  zone: Zone;
  rate: Rate;
  size: number;
}

export function isTable(items: Item[]): boolean {
  return items.some(({ tableRateId }) => tableRateId);
}

/** Returns the query of the checkout for the items of a table, and nothing for other items. */
export function tableQuery(items: Item[]): Record<string, string> {
  const [first] = items;
  if (!first?.tableRateId) return {};
  return { zone: first.ticketTypeId, rate: first.tableRateId, guests: String(items.length) };
}

/** Returns the party sizes that can book a zone. The buyer's own hold counts as available. */
export function partySizes(zone: Zone, held: Item[]): number[] {
  const heldSize = held[0]?.ticketTypeId === zone.id ? [held.length] : [];
  return [...new Set([...zone.partySizes, ...heldSize])].sort((a, b) => a - b);
}

/** Returns the party in a query, with defaults for what is missing, or nothing if it is sold out. */
export function partyOf(zones: Zone[], query: LocationQuery, held: Item[]): Party | undefined {
  const zone = zones.find(({ id }) => id === query.zone);
  const rate = zone?.rates.find(({ id }) => id === query.rate) ?? zone?.rates[0];
  if (!zone || !rate) return undefined;
  const sizes = partySizes(zone, held);
  const wanted = Number(query.guests) || rate.includedGuests;
  const size = sizes.find((candidate) => candidate >= wanted) ?? sizes.at(-1);
  return size ? { zone, rate, size } : undefined;
}

/** Returns one item for each guest. What the buyer has entered for a guest is preserved. */
export function partyItems({ zone, rate, size }: Party, items: Item[]): Item[] {
  const entered = items.filter(({ ticketTypeId }) => ticketTypeId === zone.id);
  return Array.from({ length: size }, (_, index) => ({
    ...(entered[index] ?? { ticketTypeId: zone.id, attendeeName: "" }),
    tableRateId: rate.id,
  }));
}

/** Describes a party's tickets as a ticket type, whose prices add up to what is paid online. */
export function partyType(eventId: string, { zone, rate, size }: Party): TicketType {
  const price = (rate.deposit + rate.bookingFee) / size;
  return {
    id: zone.id,
    eventId,
    type: zone.name,
    currency: zone.currency,
    price,
    basePrice: price,
    lastPrice: price,
    lastTotalPrice: price,
    fee: rate.bookingFee / size,
    passesFee: false,
    vatRate: 0,
    phases: [],
    availableQuantity: size,
    totalQuantity: size,
    soldQuantity: 0,
    isSoldOut: false,
    isHidden: false,
    allottedQuantity: 0,
    heldQuantity: 0,
    waitingQuantity: 0,
    withheldQuantity: 0,
  };
}
