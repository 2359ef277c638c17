/** Summarizes a promo code for the organizer's list. */
import { locale, t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { parseUtc } from "@/kit/time";
import { typeName } from "@/ticketing/offers";
import type { TicketType } from "@/ticketing/types";
import type { PromoCode } from "@/workspace/selling/queries";

/** Returns what a code grants and when, such as `20% off · Standard · Until 1 May 2030, 12:00`. */
export function describeRules(code: PromoCode, types: TicketType[], timeZone: string): string {
  const options = { dateStyle: "medium", timeStyle: "short", timeZone } as const;
  const format = (time: string) => parseUtc(time).toLocaleString(locale.value, options);
  const typeNames = code.ticketTypeIds.map((typeId) => {
    const type = types.find(({ id }) => id === typeId);
    return type ? typeName(type.type) : t("codes.removedType");
  });
  const discount = formatDiscount(code);
  return [
    discount ? t("codes.off", { discount }) : t("codes.discountKind.none"),
    [...typeNames, ...(code.ticketTypeNames ?? [])].join(", ") || t("codes.allTypes"),
    code.maxTicketsPerOrder && t("codeEntry.maxTickets", { count: code.maxTicketsPerOrder }),
    code.startsAt && t("codes.from", { moment: format(code.startsAt) }),
    code.endsAt && t("filter.until", { moment: format(code.endsAt) }),
  ]
    .filter(Boolean)
    .join(" · ");
}

/** Returns a code's uses, the discount given and the tickets that are still reserved. */
export function describeUsage(code: PromoCode): string {
  const { uses, maxUses, discountGiven, discountsGiven, reservation } = code;
  const money = (discountsGiven ?? [discountGiven])
    .map(({ amount, currency }) => formatMoney(amount, currency))
    .join(" + ");
  return [
    maxUses ? t("codes.usesOf", { uses, max: maxUses }) : t("codes.uses", { uses }),
    discountGiven.amount && t("codes.discountGiven", { money }),
    reservation && t("codes.reservedLeft", { count: reservation.remaining }),
  ]
    .filter(Boolean)
    .join(" · ");
}

function formatDiscount({ percentOff, amountOff }: PromoCode): string {
  if (amountOff) return formatMoney(amountOff.amount, amountOff.currency);
  const options = { style: "percent", maximumFractionDigits: 2 } as const;
  return percentOff ? (percentOff / 100).toLocaleString(locale.value, options) : "";
}
