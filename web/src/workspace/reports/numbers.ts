/** Formats the figures of reports. */
import { locale } from "@/kit/language";

/** Shown in place of a figure that is unknown or undefined. */
export const NO_VALUE = "–";

export function formatCount(count: number | undefined): string {
  return count?.toLocaleString(locale.value) ?? NO_VALUE;
}

/** Formats a percentage. It is capped at 100%, because an order can come without a page view. */
export function formatShare(part: number | undefined, whole: number | undefined): string {
  if (part === undefined || !whole) return NO_VALUE;
  const share = Math.min(part / whole, 1);
  return share.toLocaleString(locale.value, { style: "percent", maximumFractionDigits: 1 });
}
