/** The form model and the texts of a promoter's commission. */
import type { components } from "@/api/types/ticketing";
import { locale, t } from "@/kit/language";
import { formatMoney } from "@/kit/money";

export type Commission = components["schemas"]["CommissionView"];
type Promoter = components["schemas"]["PromoterView"];

export const COMMISSION_KINDS = ["none", "percent", "amount"] as const;

export interface CommissionDraft {
  kind: (typeof COMMISSION_KINDS)[number];
  percent: number | "";
  amount: number | null;
  currency: string;
}

export function toCommissionDraft(commission?: Commission | null): CommissionDraft {
  const otherKind = commission?.amount ? "amount" : "none";
  return {
    kind: commission?.percent ? "percent" : otherKind,
    percent: commission?.percent ?? "",
    amount: commission?.amount ?? null,
    currency: commission?.currency ?? "",
  };
}

export function commissionBody({ kind, percent, amount, currency }: CommissionDraft) {
  if (kind === "percent" && percent) return { percent };
  return kind === "amount" && amount ? { amount, currency } : null;
}

/** Returns the terms, such as `10% of the ticket price`. */
export function describeCommission({ percent, amount, currency }: Commission): string {
  if (amount && currency)
    return t("commission.perTicket", { money: formatMoney(amount, currency) });
  const options = { style: "percent", maximumFractionDigits: 2 } as const;
  const share = ((percent ?? 0) / 100).toLocaleString(locale.value, options);
  return t("commission.ofPrice", { share });
}

/** Returns whether a promoter earns a commission, or has earned one. */
export function hasCommission({ commission, totals }: Promoter): boolean {
  // The previous release sends no totals during an upgrade.
  return Boolean(commission) || (totals ?? []).some(({ earned }) => earned.amount > 0);
}

/** Returns a promoter's revenue or commission, with one amount for each currency. */
export function formatTotals(promoter: Promoter, figure: "revenue" | "earned"): string[] {
  const amounts = promoter.totals?.map((totals) => totals[figure]) ?? [promoter.revenue];
  // Without a sale, the API's currency is only a default.
  if (!promoter.orders && amounts.every(({ amount }) => !amount)) return ["0"];
  return amounts.map(({ amount, currency }) => formatMoney(amount, currency));
}
