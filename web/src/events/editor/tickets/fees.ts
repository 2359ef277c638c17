/** Previews the platform fee and the VAT of a ticket. The server computes what is charged. */
import type { TicketFields } from "@/events/editor/tickets/tickets";
import { currencyDigits } from "@/kit/money";

export interface FeeSchedule {
  feePercent: number;
  fixedFees: { amount: number; currency: string }[];
}

/** Returns the fee for an order of one ticket, rounded half up. Amounts are in major units. */
export function platformFee(price: number, currency: string, schedule: FeeSchedule): number {
  if (!price) return 0;
  const scale = 10 ** currencyDigits(currency);
  const fixed = schedule.fixedFees.find((fee) => fee.currency === currency)?.amount ?? 0;
  const basisPoints = Math.round(schedule.feePercent * 100);
  const variable = Math.round((Math.round(price * scale) * basisPoints) / 10_000);
  return (variable + Math.round(fixed * scale)) / scale;
}

/** Splits an order of one ticket between the buyer, the platform and the organizer. */
export function priceBreakdown(
  { price, vatRate, passesFee }: Pick<TicketFields, "price" | "vatRate" | "passesFee">,
  currency: string,
  fee: number,
) {
  const scale = 10 ** currencyDigits(currency);
  const minorPrice = Math.round((price ?? 0) * scale);
  const minorFee = Math.min(Math.round(fee * scale), passesFee ? Infinity : minorPrice);
  const total = minorPrice + (passesFee ? minorFee : 0);
  const basisPoints = Math.round((vatRate ?? 0) * 100);
  return {
    total: total / scale,
    vat: Math.round((total * basisPoints) / (10_000 + basisPoints)) / scale,
    fee: minorFee / scale,
    payout: (total - minorFee) / scale,
  };
}
