/** The price summary on an event card. */
import type { Event } from "@/events/queries";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";

/** Returns `From €15`, `Free` or `Sold out`, or an empty string if no tickets are on offer. */
export function priceLabel(event: Event): string {
  if (event.status !== "PUBLISHED" && !event.ongoing) return "";
  if (event.soldOut) return t("ticketing.soldOut");
  const { priceFrom } = event;
  if (!priceFrom) return event.isFree ? t("event.free") : "";
  if (priceFrom.amount === 0 && !priceFrom.varies) return t("event.free");
  return t("card.priceFrom", { price: formatMoney(priceFrom.amount, priceFrom.currency) });
}
