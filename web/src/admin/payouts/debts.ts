/** Requests that list and decide the debts of sellers. */
import { useAdminList, type ItemOf } from "@/admin/queries";
import { body, ticketing } from "@/api/client";
import { formatMoney } from "@/kit/money";

export type DebtCase = ItemOf<typeof useDebtCases>;
export type DebtDecision =
  | "approve-refunds"
  | "release-payouts"
  | "keep-waiting"
  | "record-repayment"
  | "take-over"
  | "unlink";

export function useDebtCases() {
  return useAdminList(
    "debts",
    () => ({}),
    (query) => body(ticketing.GET("/admin/debts", { params: { query } })),
  );
}

/** Sends a decision. The fingerprint makes it fail if the amounts have changed. */
export function decideDebtCase(
  { sellerId, fingerprint }: Pick<DebtCase, "sellerId" | "fingerprint">,
  decision: DebtDecision,
  details: {
    debtorId?: string;
    amount?: number;
    currency?: string;
    facts?: string;
    reference?: string;
  } = {},
) {
  const params = { path: { seller_id: sellerId } };
  const options = { params, body: { decision, fingerprint, ...details } };
  return body(ticketing.POST("/admin/debts/{seller_id}/decision", options));
}

/** Lets the payout of an event that was moved earlier follow its new end. */
export function advancePayout(eventId: string) {
  const params = { path: { event_id: eventId } };
  return body(ticketing.POST("/admin/payouts/{event_id}/advance", { params }));
}

/** Ends the pause that followed a change of the payout details of an event's seller. */
export function resumePayouts(eventId: string) {
  const params = { path: { event_id: eventId } };
  return body(ticketing.POST("/admin/payouts/{event_id}/resumption", { params }));
}

/** Formats one amount for each currency, such as `€20 + $5`. */
export function formatAmounts(amounts: DebtCase["debts"]): string {
  return amounts.map(({ amount, currency }) => formatMoney(amount, currency)).join(" + ");
}
