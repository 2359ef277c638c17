/** The states of an order's ticket, as organizers and administrators see them. */
import { t } from "@/kit/language";
import { ticketStatusLabel } from "@/ticketing/ticketStatus";
import type { Ticket } from "@/ticketing/types";

/** Returns the labels that apply. The API reports a listed ticket as cancelled, so resale is first. */
export function ticketStates(ticket: Ticket): string[] {
  const { resaleStatus, isTransferred } = ticket;
  const status = resaleStatus ? t(`orders.resale.${resaleStatus}`) : ticketStatusLabel(ticket);
  return [status, isTransferred ? t("orders.transferredTicket") : ""].filter(Boolean);
}
