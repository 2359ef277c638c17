/** Downloads tickets and receipts, for an account or a guest buyer. */
import { ticketing } from "@/api/client";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import type { Ticket } from "@/ticketing/types";

function headersFor(id: string) {
  return { ...PREFER_LINK, ...buyerHeaders(id) };
}

export function downloadEventPdf(holderId: string, eventId: string): Promise<boolean> {
  const params = { path: { user_id: holderId, event_id: eventId } };
  const path = "/users/{user_id}/events/{event_id}/pdf";
  return openLink(ticketing.GET(path, { params, headers: headersFor(holderId) }));
}

export function downloadOrderPdf(orderId: string): Promise<boolean> {
  const options = { params: { path: { order_id: orderId } }, headers: headersFor(orderId) };
  return openLink(ticketing.GET("/orders/{order_id}/pdf", options));
}

/** Downloads one ticket as a PDF or as an Apple Wallet pass. */
export function downloadTicket({ id, userId }: Ticket, format: "pdf" | "pkpass"): Promise<boolean> {
  const options = { params: { path: { ticket_id: id } }, headers: headersFor(userId) };
  return openLink(ticketing.GET(`/tickets/{ticket_id}/${format}`, options));
}

export function saveToGoogleWallet({ id, userId }: Ticket): Promise<boolean> {
  const options = { params: { path: { ticket_id: id } }, headers: buyerHeaders(userId) };
  return openLink(ticketing.POST("/tickets/{ticket_id}/google-pass", options));
}

export function downloadReceipt(receiptId: string, orderId = ""): Promise<boolean> {
  const options = { params: { path: { receipt_id: receiptId } }, headers: headersFor(orderId) };
  return openLink(ticketing.GET("/receipts/{receipt_id}/pdf", options));
}
