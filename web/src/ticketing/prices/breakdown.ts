/** The parts of a total, as shown in the checkout and on an order. */
import { t } from "@/kit/language";
import type { Order } from "@/ticketing/types";

export type Breakdown = Pick<Order, "bookingFee" | "net" | "taxes">;

/** Returns the rows below a total. The net amount includes the fee, so net plus VAT is the total. */
export function breakdownRows({ bookingFee, net, taxes = [] }: Breakdown) {
  return [
    ...(bookingFee?.amount ? [{ label: t("prices.bookingFee"), money: bookingFee }] : []),
    ...(net && taxes.length ? [{ label: t("prices.net"), money: net }] : []),
    ...taxes.map(({ rate, vat }) => ({ label: t("prices.vat", { rate }), money: vat })),
  ];
}
