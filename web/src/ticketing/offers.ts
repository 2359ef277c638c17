/** What a ticket type offers now, in words. */
import { t } from "@/kit/language";
import { money } from "@/kit/money";
import { instant, moment } from "@/kit/time";
import type { TicketType } from "@/ticketing/queries";

const FEW = 10;
/** Of one order. */
export const MAX_TICKETS = 100;

/** Returns why nobody can buy a type now, an empty text if they can. */
export function whyClosed(type: TicketType, now = Date.now()): string {
  if (type.saleStart && now < instant(type.saleStart).getTime()) {
    return t("ticketing.notYet", { moment: moment(type.saleStart) });
  }
  if (type.saleEnd && now >= instant(type.saleEnd).getTime()) return t("ticketing.saleOver");
  return type.availableQuantity ? "" : t("ticketing.soldOut");
}

/** Returns how many tickets of a type one order may have. */
export function most(type: TicketType): number {
  if (whyClosed(type)) return 0;
  return Math.min(type.availableQuantity, type.buyerLimit ?? MAX_TICKETS, MAX_TICKETS);
}

/** Returns what there is to know before buying: what is left, until when, and what it costs then. */
export function facts(type: TicketType, now = Date.now()): string[] {
  const closed = whyClosed(type, now);
  if (closed) return [closed];
  const ahead = type.phases.filter((phase) => now < instant(phase.until).getTime());
  const next = ahead[1]?.price ?? type.lastPrice;
  return [
    type.availableQuantity <= FEW && t("ticketing.left", { count: type.availableQuantity }),
    ahead[0] &&
      t("ticketing.phase", {
        price: price(type),
        moment: moment(ahead[0].until),
        next: money(next, type.currency),
      }),
    type.saleEnd && t("ticketing.saleUntil", { moment: moment(type.saleEnd) }),
    type.buyerLimit && t("ticketing.limit", { count: type.buyerLimit }),
  ].filter((fact) => typeof fact === "string" && fact !== "") as string[];
}

/** Returns what a ticket of a type costs now. */
export function price(type: TicketType): string {
  return type.price ? money(type.price, type.currency) : t("ticketing.free");
}

/** Returns what people call a type; organizations name others than the usual one themselves. */
export function typeName(name: string): string {
  return name === "STANDARD" ? t("ticketing.standard") : name;
}
