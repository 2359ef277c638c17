/** Helpers for ticket statuses. */
import { serverNow } from "@/kit/clock";
import { t, type Key } from "@/kit/language";
import { parseUtc } from "@/kit/time";
import type { Ticket } from "@/ticketing/types";

const STATUS_LABELS: Record<string, Key> = {
  USED: "ticketing.used",
  CANCELLED: "ticketing.void",
  REFUNDED: "ticketing.refunded",
};

/** Returns whether a ticket was ever paid for, even if it was refunded later. */
export function isPaid({ status }: Ticket): boolean {
  return !["PENDING_PAYMENT", "PAYMENT_FAILED"].includes(status.value);
}

/**
 * Returns whether a ticket can still be returned, transferred or resold.
 *
 * A check-in without the ticket's code counts only from `start`, the start of its event.
 */
export function isUnused(ticket: Ticket, start?: string | null, now = serverNow()): boolean {
  if (ticket.status.value === "ACTIVE") return true;
  return Boolean(ticket.isUsedWithoutCode && start && now < parseUtc(start).getTime());
}

/** Returns a ticket's status label, or an empty string for an active ticket. */
export function ticketStatusLabel({
  status,
  isDisputed,
  resaleStatus,
}: Pick<Ticket, "status" | "isDisputed" | "resaleStatus">): string {
  if (resaleStatus) return t(`resale.status.${resaleStatus}`);
  const key = isDisputed ? "ticketing.suspended" : STATUS_LABELS[status.value];
  return key ? t(key) : "";
}
