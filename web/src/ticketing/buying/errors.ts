/** Maps checkout errors to messages for the buyer. */
import { ApiError, NETWORK_LIMIT } from "@/api/errors";
import { t, type Key } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { userId } from "@/users/session";

const BY_CODE: Record<string, Key> = {
  "sold-out": "ticketing.justSoldOut",
  "add-on-unavailable": "addOns.unavailable",
  "in-carts": "ticketing.inCarts",
  "own-hold": "ticketing.ownHold",
  "price-changed": "ticketing.priceChanged",
  "policy-changed": "ticketing.policyChanged",
  "paid-meanwhile": "ticketing.paidMeanwhile",
  "table-limit": "tables.limit",
  "too-many-unpaid": "ticketing.tooManyUnpaid",
  "sale-not-started": "ticketing.availabilityChanged",
  "sale-ended": "ticketing.availabilityChanged",
  "sales-stopped": "moderation.error.sales-stopped",
  "account-suspended": "moderation.error.account-suspended",
  barred: "moderation.error.barred",
  "invalid-answers": "questions.changed",
  "age-changed": "questions.changed",
  "payment-rejected": "ticketing.amountRejected",
  "invalid-promo-code": "codeEntry.noLongerValid",
  "promo-code-buyer-limit": "codeEntry.buyerLimit",
  "promo-code-resale": "codeEntry.resale",
  "promo-code-ticket-limit": "codeEntry.ticketLimit",
  "too-many-guesses": "codeEntry.tooManyGuesses",
  [NETWORK_LIMIT]: "problem.networkLimit",
  "guest-checkout-unavailable": "guestCheckout.unavailable",
  "invalid-guest-token": "guestCheckout.tokenExpired",
};
const BY_STATUS: Record<number, Key> = {
  0: "ticketing.offline",
  401: "problem.sessionExpired",
  404: "ticketing.availabilityChanged",
  429: "problem.busy",
  503: "problem.busy",
};

export function checkoutErrorMessage(error: Error): string {
  if (!(error instanceof ApiError)) return t("problem.generic");
  if (error.code === "too-many-codes") return rateLimitMessage(error);
  if (error.code === "cool-down")
    return t("ticketing.coolDown", { minutes: Math.ceil(error.retryAfter / 60) });
  // A visitor's invalid codes are counted by IP address, so others may have entered them.
  if (error.code === "too-many-guesses" && !userId.value)
    return t("codeEntry.tooManyNetworkGuesses");
  if (error.code === "buyer-limit") {
    const limit = /at most (\d+) for each buyer/.exec(error.message)?.[1];
    return (
      t("ticketing.overLimit") + (limit ? ` ${t("ticketing.limit", { count: Number(limit) })}` : "")
    );
  }
  return t(BY_CODE[error.code] ?? BY_STATUS[error.status] ?? "problem.generic");
}
