/** The prices and party sizes of a table zone. */
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import type { Rate, Zone } from "@/ticketing/tables/zones";

export function extraGuests({ includedGuests }: Rate, partySize: number): number {
  return Math.max(partySize - includedGuests, 0);
}

/** Returns the price of a table for a party, including the deposit. */
export function tablePrice(rate: Rate, partySize: number): number {
  return rate.price + extraGuests(rate, partySize) * rate.extraGuestPrice;
}

/** Returns the smallest and the largest party of a zone's tables. */
export function partyRange({ tables }: Zone): { min: number; max: number } {
  return {
    min: Math.min(...tables.map(({ minParty }) => minParty)),
    max: Math.max(...tables.map(({ maxParty }) => maxParty)),
  };
}

/** Returns a zone's party sizes and its lowest price. */
export function describeZone(zone: Zone): string {
  const range = partyRange(zone);
  const lowest = Math.min(...zone.rates.map((rate) => tablePrice(rate, range.min)));
  const price = lowest && t("ticketing.from", { price: formatMoney(lowest, zone.currency) });
  return [t("tables.partyRange", range), price].filter(Boolean).join(" · ");
}
