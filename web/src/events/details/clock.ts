/** Formats the times of day in a line-up and in the entry rules. */
import { locale } from "@/kit/language";

/** Formats an `HH:MM` time for the user's locale, without converting it to another time zone. */
export function formatClock(time: string): string {
  const options = { hour: "2-digit", minute: "2-digit", timeZone: "UTC" } as const;
  return new Date(`2000-01-01T${time}Z`).toLocaleTimeString(locale.value, options);
}
