/** What a ticket is good for, in words. */
import { t, type Key } from "@/kit/language";
import type { Ticket } from "@/ticketing/queries";

const WORDS: Record<string, Key> = {
  USED: "ticketing.used",
  CANCELLED: "ticketing.void",
  REFUNDED: "ticketing.refunded",
};

/** Tells whether a ticket was paid at some time; the others are nobody's. */
export function isPaid({ status }: Ticket): boolean {
  return !["PENDING_PAYMENT", "PAYMENT_FAILED"].includes(status.value);
}

/** Returns what became of a ticket, an empty text for a good one. */
export function state({ status, isDisputed }: Pick<Ticket, "status" | "isDisputed">): string {
  const key = isDisputed ? "ticketing.suspended" : WORDS[status.value];
  return key ? t(key) : "";
}
