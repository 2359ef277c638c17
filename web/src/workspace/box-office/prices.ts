/**
 * Converts door prices between the API and their form.
 *
 * The API counts minutes after the event's start on the venue's clock. The form has the values of
 * `datetime-local` inputs, which are read as UTC here so that daylight saving adds no hour.
 */
import type { DoorPrices } from "@/workspace/box-office/queries";

/** A price in the form. `until` is empty if the price lasts until the door closes. */
export type PriceDraft = { key: string; amount: number | null; until: string };

export const MAX_PRICES = 10;
const MINUTE_MS = 60_000;
const DEFAULT_STEP_MINUTES = 120;

function addMinutes(input: string, minutes: number): string {
  return new Date(Date.parse(`${input}Z`) + minutes * MINUTE_MS).toISOString().slice(0, 16);
}

export function newPrice(amount: number | null = null, until = ""): PriceDraft {
  return { key: crypto.randomUUID(), amount, until };
}

export function toDrafts({ prices }: Pick<DoorPrices, "prices">, start: string): PriceDraft[] {
  return prices.map(({ price, untilMinutes }) =>
    newPrice(price.amount, untilMinutes == null ? "" : addMinutes(start, untilMinutes)),
  );
}

export function toPrices(drafts: readonly PriceDraft[], start: string) {
  return drafts.map(({ amount, until }) => ({
    amount: amount ?? 0,
    untilMinutes: until
      ? (Date.parse(`${until}Z`) - Date.parse(`${start}Z`)) / MINUTE_MS
      : undefined,
  }));
}

/** Returns the prices with one more. The price before it gets an end, if it has none. */
export function withLaterPrice(drafts: readonly PriceDraft[], start: string): PriceDraft[] {
  const suggestion = addMinutes(drafts.at(-2)?.until || start, DEFAULT_STEP_MINUTES);
  return [...drafts.map((draft) => ({ ...draft, until: draft.until || suggestion })), newPrice()];
}
