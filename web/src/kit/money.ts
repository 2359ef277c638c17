/** Amounts as people write and read them. */
import { locale } from "@/kit/language";

/** Returns an amount with its currency, without empty cents: `€15`, `15,50 €`. */
export function money(amount: number, currency: string): string {
  return new Intl.NumberFormat(locale.value, {
    style: "currency",
    currency,
    // Browsers would round forints and rupiahs, which are charged with two digits.
    minimumFractionDigits: 2,
    maximumFractionDigits: 2,
    trailingZeroDisplay: "stripIfInteger",
  }).format(amount);
}

/** Returns a number as it is typed in the page's language: `15,5`. */
export function typed(amount: number): string {
  return new Intl.NumberFormat(locale.value, {
    maximumFractionDigits: 3,
    useGrouping: false,
  }).format(amount);
}

/**
 * Returns the number that somebody typed, `null` for no number.
 *
 * The last of several different marks is the decimal one, whatever the language; a single one is if
 * it cannot part thousands, or is the language's own.
 */
export function amount(text: string): number | null {
  const bare = text.replace(/[\s\u00a0\u202f'’]/g, "");
  if (!/^\d[\d.,]*$/.test(bare)) return null;
  const marks = bare.replace(/\d/g, "");
  const last = marks.at(-1) ?? "";
  const digits = bare.length - bare.lastIndexOf(last) - 1;
  const isDecimal =
    new Set(marks).size === 2 || (marks.length === 1 && (digits !== 3 || last === decimalMark()));
  const thousands = isDecimal ? marks.replace(last, "").at(0) : last;
  const plain = thousands ? bare.replaceAll(thousands, "") : bare;
  const found = Number(plain.replace(",", "."));
  return Number.isNaN(found) ? null : found;
}

function decimalMark(): string {
  const parts = new Intl.NumberFormat(locale.value).formatToParts(1.5);
  return parts.find((part) => part.type === "decimal")?.value ?? ".";
}
