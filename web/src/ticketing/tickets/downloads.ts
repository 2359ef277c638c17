/** Downloads tickets and receipts, for an account or with the token of a guest order. */
import { ticketing } from "@/api/client";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { bearer, type OrderAccess } from "@/ticketing/guest-checkout/api";
import { userId } from "@/users/session";

function headersFor(guestAccess?: OrderAccess) {
  return { ...PREFER_LINK, ...(guestAccess && bearer(guestAccess.token)) };
}

export function downloadEventPdf(eventId: string): Promise<boolean> {
  const params = { path: { user_id: userId.value, event_id: eventId } };
  const path = "/users/{user_id}/events/{event_id}/pdf";
  return openLink(ticketing.GET(path, { params, headers: PREFER_LINK }));
}

export function downloadOrderPdf(orderId: string, guestAccess?: OrderAccess): Promise<boolean> {
  const options = { params: { path: { order_id: orderId } }, headers: headersFor(guestAccess) };
  return openLink(ticketing.GET("/orders/{order_id}/pdf", options));
}

/** Downloads one ticket as a PDF or as an Apple Wallet pass. */
export function downloadTicket(
  ticketId: string,
  format: "pdf" | "pkpass",
  guestAccess?: OrderAccess,
): Promise<boolean> {
  const options = { params: { path: { ticket_id: ticketId } }, headers: headersFor(guestAccess) };
  return openLink(ticketing.GET(`/tickets/{ticket_id}/${format}`, options));
}

export function saveToGoogleWallet(ticketId: string, guestAccess?: OrderAccess): Promise<boolean> {
  const headers = guestAccess && bearer(guestAccess.token);
  const options = { params: { path: { ticket_id: ticketId } }, headers };
  return openLink(ticketing.POST("/tickets/{ticket_id}/google-pass", options));
}

export function downloadReceipt(receiptId: string, guestAccess?: OrderAccess): Promise<boolean> {
  const options = { params: { path: { receipt_id: receiptId } }, headers: headersFor(guestAccess) };
  return openLink(ticketing.GET("/receipts/{receipt_id}/pdf", options));
}
