/** Filters in words. */
import type { FilterName } from "@/events/search";
import { tagName } from "@/events/tags";
import { t, type Key } from "@/kit/language";
import { money } from "@/kit/money";
import { instant, moment } from "@/kit/time";

/** Returns what a filter says: `Tonight`, `€10 – €20`. */
export function filterName(name: FilterName, value: string): string {
  if (!isReadable(name, value)) return value;
  switch (name) {
    case "when":
      return t(`when.${value}` as Key);
    case "other":
      return t(`list.${value}` as Key);
    case "near":
      return t("filter.near");
    case "price":
      return priceName(value);
    case "startDate":
      return t("filter.from", { moment: moment(value) });
    case "endDate":
      return t("filter.until", { moment: moment(value) });
    case "tags":
      return tagName(value);
    default:
      return value;
  }
}

/** Tells whether a value has words: anybody may write anything into an address. */
function isReadable(name: FilterName, value: string): boolean {
  if (name === "price") return /^[\d.]+(,([\d.]+|Infinity))?$/.test(value);
  if (name === "startDate" || name === "endDate") return !Number.isNaN(instant(value).getTime());
  const key = { when: `when.${value}`, other: `list.${value}` }[name as string];
  return key === undefined || t(key as Key) !== key;
}

/** Returns a range of prices in words; services count them without a currency. */
export function priceName(range: string): string {
  const [least = "0", most = "Infinity"] = range.split(",");
  if (Number(most) === 0) return t("event.free");
  const [low, high] = [least, most].map((one) => money(Number(one), "EUR").replace(/[^\d.,]/g, ""));
  return most === "Infinity" ? t("price.from", { least: low ?? "" }) : `${low} – ${high}`;
}
