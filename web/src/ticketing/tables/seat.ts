/** Describes where a party sits. */
import { t } from "@/kit/language";

/** Returns the party size, preceded by the table once staff have assigned one. */
export function seatLabel(seat: { tableName?: string | null; partySize: number }): string {
  return [seat.tableName, t("tables.party", { count: seat.partySize })].filter(Boolean).join(" · ");
}
