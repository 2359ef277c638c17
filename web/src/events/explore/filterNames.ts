/** Filters in words. */
import type { FilterName } from "@/events/search";
import { tagName } from "@/events/tags";
import { t, tOr } from "@/kit/language";
import { money } from "@/kit/money";
import { instant, moment } from "@/kit/time";
import { FILTER_CURRENCY } from "@/events/search";

/** Returns what a filter says: `Tonight`, `€10 – €20`. */
export function filterName(name: FilterName, value: string): string {
  // Anybody may write anything into an address.
  const isMoment = !Number.isNaN(instant(value).getTime());
  switch (name) {
    case "when":
      return tOr(`when.${value}`, value);
    case "other":
      return tOr(`list.${value}`, value);
    case "near":
      return t("filter.near");
    case "price":
      return /^[\d.]+(,([\d.]+|Infinity))?$/.test(value) ? priceName(value) : value;
    case "startDate":
      return isMoment ? t("filter.from", { moment: moment(value) }) : value;
    case "endDate":
      return isMoment ? t("filter.until", { moment: moment(value) }) : value;
    case "tags":
      return tagName(value);
    default:
      return value;
  }
}

/** Returns a range of prices in words. */
export function priceName(range: string): string {
  const [least = "0", most = "Infinity"] = range.split(",");
  if (Number(most) === 0) return t("event.free");
  const [low, high] = [least, most].map((one) => money(Number(one), FILTER_CURRENCY));
  return most === "Infinity" ? t("price.from", { least: low ?? "" }) : `${low} – ${high}`;
}
