/** When something was written, by the reader's own clock. */
import { t } from "@/kit/language";
import { day, daysAgo, instant, timeOf } from "@/kit/time";

/** Returns the day of a moment, as `2026-10-23`. */
export function dayOf(moment: Date): string {
  const [year, month, date] = [moment.getFullYear(), moment.getMonth() + 1, moment.getDate()];
  return [year, ...[month, date].map((part) => String(part).padStart(2, "0"))].join("-");
}

/** Returns the name of a day that `dayOf` gave. */
export function dayName(one: string, style: "short" | "long" = "long"): string {
  const age = daysAgo(new Date(`${one}T12:00`));
  if (age === 0) return t("chat.today");
  if (age === 1) return t("chat.yesterday");
  return day({ nightOf: one }, style);
}

/** Returns the time of what is of today, the day of what is older. */
export function timeOrDay(text: string): string {
  const one = dayOf(instant(text));
  return one === dayOf(new Date()) ? timeOf(text) : dayName(one, "short");
}
