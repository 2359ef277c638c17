/** Formats the amounts of a statement. */
import { locale } from "@/kit/language";
import { currencyDigits } from "@/kit/money";

/** Formats an amount with all its decimals, so that a column lines up. */
export function formatStatementAmount(amount: number, currency: string): string {
  return amount.toLocaleString(locale.value, {
    style: "currency",
    currency,
    minimumFractionDigits: currencyDigits(currency),
    maximumFractionDigits: 3,
  });
}
