/** Requests of buyers without an account. They carry a guest token or an order token. */
import createClient from "openapi-fetch";
import { ApiError, isNotFound } from "@/api/errors";
import { body, sendRequest } from "@/api/request";
import type { components, paths } from "@/api/types/ticketing";
import { language } from "@/kit/language";
import { deviceOrder, guestUserId } from "@/ticketing/guest-checkout/deviceOrders";
import type { Order, Ticket } from "@/ticketing/types";

export interface GuestOrder {
  email: string;
  order: Order;
  /** The tickets that the buyer still holds, with their codes. */
  tickets: Ticket[];
  /** Absent if the event was deleted. */
  event?: components["schemas"]["BookedEventView"];
}

/** A guest order's ID and the secret that opens it. */
export interface OrderAccess {
  orderId: string;
  token: string;
}

/** Unlike the `ticketing` client, this one never sends the access token of a signed-in user. */
export const guestApi = createClient<paths>({
  baseUrl: "/api/ticketing",
  fetch: (request) => sendRequest(request),
});

export function bearer(token: string) {
  return { Authorization: `Bearer ${token}` };
}

/** Returns whether a link was revoked, its data was erased, or an account has claimed it. */
export function isRevoked(error: unknown): error is ApiError {
  return error instanceof ApiError && error.status === 401;
}

/** Emails a confirmation code, and returns the address with the ID that the code belongs to. */
export async function requestGuestCode(email: string, eventId?: string) {
  const input = { email, language: language.value, eventId };
  const { confirmationId } = await body(guestApi.POST("/guest-checkout/codes", { body: input }));
  return { email, confirmationId };
}

/** States that an order's address is correct. Only the token of the checkout can do that. */
export async function approveAddress(token: string): Promise<void> {
  const request = guestApi.POST("/guest-checkout/address/approval", { headers: bearer(token) });
  await body(request).catch(() => undefined);
}

/** Approves the address if its link has reached the browser that placed the order. */
export async function approveReceivedLink({ orderId, token }: OrderAccess): Promise<void> {
  const knownToken = deviceOrder(orderId)?.token;
  if (knownToken && knownToken !== token) await approveAddress(knownToken);
}

/** Returns the order token for the token in the payment page's redirect, if that is still valid. */
export async function exchangeReturnToken(returnToken: string): Promise<string | undefined> {
  try {
    const request = guestApi.POST("/guest-checkout/returns", { body: { returnToken } });
    return (await body(request)).orderToken;
  } catch (error) {
    if (!(error instanceof ApiError && error.status === 400)) throw error;
  }
}

export async function fetchGuestOrder(access: OrderAccess): Promise<GuestOrder> {
  const params = { path: { order_id: access.orderId } };
  const headers = bearer(access.token);
  const order = await body(guestApi.GET("/orders/{order_id}", { params, headers }));
  // The tickets are read after the order, so that a paid order never comes without its codes.
  const [tickets, event] = await Promise.all([
    fetchGuestTickets(access),
    fetchGuestEvent(access, order.eventId),
  ]);
  return { email: order.guestEmail ?? "", order, tickets, event };
}

export async function fetchGuestTickets({ orderId, token }: OrderAccess): Promise<Ticket[]> {
  const options = { params: { path: { user_id: guestUserId(orderId) } }, headers: bearer(token) };
  return (await body(guestApi.GET("/users/{user_id}/tickets", options))).items;
}

export async function fetchGuestEvent({ orderId, token }: OrderAccess, eventId: string) {
  const params = { path: { user_id: guestUserId(orderId), event_id: eventId } };
  const options = { params, headers: bearer(token) };
  try {
    return await body(guestApi.GET("/users/{user_id}/events/{event_id}", options));
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

/** Cancels an order if it is still unpaid. Returns whether the order is now cancelled. */
export async function cancelGuestOrder({ orderId, token }: OrderAccess): Promise<boolean> {
  const options = { params: { path: { order_id: orderId } }, headers: bearer(token) };
  const order = await body(guestApi.POST("/orders/{order_id}/cancellation", options));
  return order.status.value === "CANCELLED";
}
