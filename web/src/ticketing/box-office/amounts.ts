/** Converts between the minor units of the device routes and the amounts that people see. */
import { formatMoney } from "@/kit/money";
import type { BoxOfficeState } from "@/ticketing/box-office/api";

export type Currency = Pick<BoxOfficeState, "currency" | "currencyDigits">;

export function toMinor(amount: number, { currencyDigits }: Currency): number {
  return Math.round(amount * 10 ** currencyDigits);
}

export function formatMinor(amount: number, { currency, currencyDigits }: Currency): string {
  return formatMoney(amount / 10 ** currencyDigits, currency);
}
