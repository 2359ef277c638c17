/** The add-ons in a checkout: which units are on which ticket, and what they add to the total. */
import type { components } from "@/api/types/ticketing";
import { currencyDigits } from "@/kit/money";
import type { Item, Prices } from "@/ticketing/buying/purchase";

export type AddOn = components["schemas"]["AddOnView"];
/** The refund policy is missing if the server has not priced the tickets. */
export type Totals = Omit<Prices, "refundPolicy"> & Partial<Prices>;

export function unitsOf(items: Item[], id: string): number {
  return items
    .flatMap(({ addOns }) => addOns ?? [])
    .reduce((sum, { addOnId, quantity }) => sum + (addOnId === id ? quantity : 0), 0);
}

/** Returns how many units the tickets can have. `held` are the tickets of the buyer's unpaid order. */
export function maxUnits(addOn: AddOn, items: Item[], held: Item[]): number {
  const available = (addOn.available ?? Infinity) + unitsOf(held, addOn.id);
  return Math.min(items.length * addOn.maxPerTicket, available);
}

/**
 * Spreads the units of one add-on evenly over the tickets, because each follows its own ticket.
 * A ticket without add-ons has no `addOns` field, which release 0.2.0 would reject.
 */
export function withUnits(items: Item[], id: string, units: number): Item[] {
  return items.map(({ addOns, ...item }, index) => {
    const quantity = Math.floor(units / items.length) + (index < units % items.length ? 1 : 0);
    const choices = [
      ...(addOns ?? []).filter(({ addOnId }) => addOnId !== id),
      ...(quantity ? [{ addOnId: id, quantity }] : []),
    ].sort((a, b) => a.addOnId.localeCompare(b.addOnId));
    return choices.length ? { ...item, addOns: choices } : item;
  });
}

/** Removes the units that are no longer available. Returns the same array if there are none. */
export function withinLimits(items: Item[], offered: AddOn[], held: Item[]): Item[] {
  return items
    .flatMap(({ addOns }) => addOns ?? [])
    .reduce((result, { addOnId, quantity }) => {
      const addOn = offered.find(({ id }) => id === addOnId);
      const units = unitsOf(result, addOnId);
      const most = addOn ? maxUnits(addOn, result, held) : 0;
      const fits = addOn && units <= most && quantity <= addOn.maxPerTicket;
      return fits ? result : withUnits(result, addOnId, Math.min(units, most));
    }, items);
}

/** Returns a total with the chosen add-ons. No booking fee and no discount applies to them. */
export function totalWithAddOns(total: number, items: Item[], offered: AddOn[]): number {
  const sum = offered.reduce(
    (sum, { id, price }) => sum + unitsOf(items, id) * price.amount,
    total,
  );
  return Number(sum.toFixed(3));
}

/** Adds the chosen add-ons to the tickets' prices. VAT is rounded once per rate, as on the receipt. */
export function pricesWithAddOns(prices: Totals, items: Item[], offered: AddOn[]): Totals {
  const chosen = offered
    .map((addOn) => ({ ...addOn, quantity: unitsOf(items, addOn.id) }))
    .filter(({ quantity }) => quantity);
  if (!chosen.length) return prices;
  const { currency } = prices.total;
  const scale = 10 ** currencyDigits(currency);
  const money = (amount: number) => ({
    amount: Math.round(amount * scale + 1e-6) / scale,
    currency,
  });
  const gross = new Map(prices.taxes.map(({ rate, net, vat }) => [rate, net.amount + vat.amount]));
  for (const { vatRate, price, quantity } of chosen) {
    if (vatRate && price.amount)
      gross.set(vatRate, (gross.get(vatRate) ?? 0) + quantity * price.amount);
  }
  const taxes = [...gross]
    .sort(([a], [b]) => a - b)
    .map(([rate, amount]) => {
      const vat = money((amount * rate) / (100 + rate));
      return { rate, vat, net: money(amount - vat.amount) };
    });
  const total = totalWithAddOns(prices.total.amount, items, offered);
  return {
    ...prices,
    addOns: chosen.map(({ name, quantity, price }) => ({ name, quantity, price })),
    total: { amount: total, currency },
    net: money(taxes.reduce((net, { vat }) => net - vat.amount, total)),
    taxes,
  };
}
