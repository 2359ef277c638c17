/** Formats message timestamps in the user's time zone. */
import { serverNow } from "@/kit/clock";
import { t } from "@/kit/language";
import { formatDay, daysAgo, parseUtc, formatTime } from "@/kit/time";

/** Returns the date in the user's time zone, such as `2026-10-23`. */
export function localDate(time: Date): string {
  const year = time.getFullYear();
  const month = time.getMonth() + 1;
  const date = time.getDate();
  return [year, ...[month, date].map((part) => String(part).padStart(2, "0"))].join("-");
}

/** Formats an ISO date as "Today", "Yesterday" or a localized date. */
export function formatChatDay(date: string, style: "short" | "long" = "long"): string {
  const age = daysAgo(new Date(`${date}T12:00`));
  if (age === 0) return t("chat.today");
  if (age === 1) return t("chat.yesterday");
  return formatDay({ nightOf: date }, style);
}

/** Formats a timestamp as a time if it is today, and as a day otherwise. */
export function formatTimeOrDay(timestamp: string): string {
  const date = localDate(parseUtc(timestamp));
  return date === localDate(new Date(serverNow()))
    ? formatTime(timestamp)
    : formatChatDay(date, "short");
}
