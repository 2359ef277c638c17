/** Converts between a zone and the values of its form. */
import type { components } from "@/api/types/ticketing";
import type { Zone } from "@/ticketing/tables/zones";
import { fromInput, toInput } from "@/workspace/door/times";

export type ZoneDraft = ReturnType<typeof toDraft>;
type Table = Zone["tables"][number];

export const RATE_AMOUNTS = ["price", "extraGuestPrice", "deposit", "minimumSpend"] as const;

export function newRate() {
  return { name: "", price: 0, includedGuests: 4, extraGuestPrice: 0, deposit: 0, minimumSpend: 0 };
}

/** Returns a table like the last one, with the next number: `T3` follows `T2`. */
export function nextTable(tables: Table[]): Table {
  const last = tables.at(-1) ?? { name: "T0", minParty: 2, maxParty: 6 };
  const name = /\d+$/.test(last.name) ? last.name.replace(/\d+$/, (n) => `${Number(n) + 1}`) : "";
  return { ...last, name };
}

export function toDraft(zone: Zone | undefined, timeZone: string) {
  return {
    name: zone?.name ?? "",
    description: zone?.description ?? "",
    tables: zone?.tables.map((table) => ({ ...table })) ?? [nextTable([])],
    rates: zone?.rates.map((rate) => ({ ...newRate(), ...rate })) ?? [newRate()],
    holdMinutes: zone?.holdMinutes ?? null,
    saleEnd: toInput(zone?.saleEnd, timeZone),
    vatRate: zone?.vatRate ?? 0,
    passesFee: zone?.passesFee ?? false,
  };
}

export function toChange(
  draft: ZoneDraft,
  timeZone: string,
  stored?: Zone,
): components["schemas"]["ZoneChange"] {
  const { description, tables, holdMinutes, vatRate, passesFee } = draft;
  const rates = draft.rates.map((rate) => ({
    name: rate.name,
    includedGuests: rate.includedGuests,
    price: rate.price,
    extraGuestPrice: rate.extraGuestPrice,
    deposit: rate.deposit,
    minimumSpend: rate.minimumSpend,
  }));
  const saleEnd = fromInput(draft.saleEnd, timeZone, stored?.saleEnd);
  return { description, tables, rates, holdMinutes, saleEnd, vatRate, passesFee };
}
