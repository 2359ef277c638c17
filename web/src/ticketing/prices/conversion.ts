/** Finds the currency of a region and converts amounts for display. */

interface ExchangeRate {
  currency: string;
  unitsPerDollar: number;
}

const EURO_REGIONS =
  "AD AT BE BG CY DE EE ES FI FR GR HR IE IT LT LU LV MC ME MT NL PT SI SK SM VA XK".split(" ");

/** Returns the region of a language tag, such as `CH` for `de-CH` and `PL` for `pl`. */
export function regionOf(languageTag: string): string {
  try {
    return new Intl.Locale(languageTag).maximize().region ?? "";
  } catch {
    // Some Linux browsers report invalid tags, such as `en-US@posix`.
    return "";
  }
}

/** Returns whether a region uses a currency. A national ISO 4217 code starts with its region. */
export function isLocalCurrency(currency: string, region: string): boolean {
  return EURO_REGIONS.includes(region) ? currency === "EUR" : currency.slice(0, 2) === region;
}

/**
 * Converts an amount, or returns `undefined` if a rate is missing.
 *
 * Results from 10 upwards are rounded to whole units, because cents would suggest an exact price.
 */
export function convertAmount(
  amount: number,
  from: string,
  to: string,
  rates: ExchangeRate[],
): number | undefined {
  const rateOf = (code: string) => rates.find(({ currency }) => currency === code)?.unitsPerDollar;
  const fromRate = rateOf(from);
  const toRate = rateOf(to);
  if (!fromRate || !toRate) return undefined;
  const converted = (amount / fromRate) * toRate;
  return converted >= 10 ? Math.round(converted) : Math.round(converted * 10) / 10;
}
