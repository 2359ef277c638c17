/** Display labels for search filters. */
import type { FilterName } from "@/events/search";
import { tagName } from "@/events/tags";
import { t, tOr } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { parseUtc, formatDateTime, formatDay } from "@/kit/time";
import { FILTER_CURRENCY } from "@/events/search";

/** Returns the label of a filter value, such as `Tonight` or `€10 – €20`. */
export function filterLabel(name: FilterName, value: string): string {
  // The value comes from the URL and may be invalid.
  const isTimestamp = !Number.isNaN(parseUtc(value).getTime());
  switch (name) {
    case "when":
      return isDate(value) ? formatDay({ nightOf: value }) : tOr(`when.${value}`, value);
    case "other":
      return tOr(`list.${value}`, value);
    case "near":
      return t("filter.near");
    case "price":
      return /^[\d.]+(,([\d.]+|Infinity))?$/.test(value) ? priceRangeLabel(value) : value;
    case "startDate":
      return isTimestamp ? t("filter.from", { moment: formatDateTime(value) }) : value;
    case "endDate":
      return isTimestamp ? t("filter.until", { moment: formatDateTime(value) }) : value;
    case "tags":
      return tagName(value);
    default:
      return value;
  }
}

/** Returns whether a value of the `when` filter is a date such as `2027-03-12`. */
export function isDate(value: string): boolean {
  return /^2\d{3}-\d\d-\d\d$/.test(value) && !Number.isNaN(Date.parse(value));
}

/** Formats a `min,max` price range for display. */
export function priceRangeLabel(range: string): string {
  const [min = "0", max = "Infinity"] = range.split(",");
  if (Number(max) === 0) return t("event.free");
  const [low, high] = [min, max].map((bound) => formatMoney(Number(bound), FILTER_CURRENCY));
  return max === "Infinity" ? t("price.from", { least: low ?? "" }) : `${low} – ${high}`;
}
