/** Turns a settlement into the lines of its statement. */
import type { Settlement } from "@/workspace/payouts/queries";

type Term = "received" | "refunded" | "lost" | "fee" | "held" | "debt" | "netted" | "paid";
type Total = "revenue" | "payout" | "owed";

export interface StatementLine {
  name: Term | Total;
  /** The amount in major units. Deductions are negative. */
  amount: number;
  /** Whether the line is the sum of the previous total and the lines that follow that total. */
  isTotal: boolean;
}

/** The lines that are shown even if their amount is zero. */
const STANDARD_TERMS: Term[] = ["received", "refunded", "fee", "paid"];

export function statementLines(settlement: Settlement): StatementLine[] {
  const term = (name: Term, sign: 1 | -1): StatementLine[] => {
    // Adding zero turns -0, which would be printed with a minus sign, into 0.
    const amount = sign * settlement[name] + 0;
    return amount || STANDARD_TERMS.includes(name) ? [{ name, amount, isTotal: false }] : [];
  };
  const total = (name: Total, amount: number): StatementLine => ({ name, amount, isTotal: true });
  return [
    ...term("received", 1),
    ...term("refunded", -1),
    ...term("lost", -1),
    total("revenue", settlement.revenue),
    ...term("fee", -1),
    ...term("held", -1),
    ...term("debt", 1),
    ...term("netted", -1),
    total("payout", payoutTotal(settlement)),
    ...term("paid", -1),
    total("owed", settlement.owed),
  ];
}

/** Returns what the organizer receives for an event, whether or not it has been paid yet. */
export function payoutTotal({ paid, owed }: Settlement): number {
  return Number((paid + owed).toFixed(3));
}

/** Returns whether a refund would become a debt, because the revenue has been or is being paid. */
export function isPaidOut({ paid, netted, state }: Settlement): boolean {
  return paid > 0 || netted > 0 || state === "sending" || state === "unknown";
}
