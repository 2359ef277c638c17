/** Keeps the offline copies of the device's orders up to date. */
import { isNotFound } from "@/api/errors";
import { fetchEvent, type Event } from "@/events/queries";
import {
  fetchGuestEvent,
  fetchGuestTickets,
  isRevoked,
  type OrderAccess,
} from "@/ticketing/guest-checkout/api";
import {
  deviceOrder,
  deviceOrders,
  forgetOrders,
  rememberLink,
  rememberOrder,
} from "@/ticketing/guest-checkout/deviceOrders";
import { eventFromCopy } from "@/ticketing/tickets/bookedEvent";
import type { Ticket } from "@/ticketing/types";
import { userId } from "@/users/session";

/** Stores the token of an emailed link. An outdated link does not replace a token that works. */
export async function rememberEmailedLink(token: string, eventId?: string): Promise<void> {
  // A mail client can corrupt the link, and a header accepts only printable ASCII characters.
  const id = /^([\w-]+)\.[\w-]+$/.exec(token)?.[1];
  if (!id) return;
  const known = deviceOrder(id);
  if (known && !known.problem) await fetchGuestTickets({ orderId: id, token });
  rememberLink(token, eventId);
}

/** Refreshes all copies. Rejects if one could not be fetched, and leaves that copy as it is. */
export async function refreshDeviceOrders(): Promise<void> {
  const usable = deviceOrders.value.filter(({ problem }) => !problem);
  await Promise.all(usable.map(({ id, token }) => refresh({ orderId: id, token })));
}

async function refresh(access: OrderAccess): Promise<void> {
  try {
    await storeCopy(access, await fetchGuestTickets(access));
  } catch (error) {
    if (!isRevoked(error)) throw error;
    markRevoked(access, error.code);
  }
}

/** Stores tickets for offline use. The event follows, because the codes matter most. */
export async function storeCopy(access: OrderAccess, tickets: Ticket[]): Promise<void> {
  const store = (event: Event | undefined) => {
    // The order may have been forgotten during a request.
    if (deviceOrder(access.orderId)?.token !== access.token) return;
    const copy = { fetchedAt: new Date().toISOString(), tickets, event };
    rememberOrder({ id: access.orderId, token: access.token, copy });
  };
  store(deviceOrder(access.orderId)?.copy?.event);
  if (tickets[0]) store(await fetchEventOrCopy(access, tickets[0].eventId));
}

async function fetchEventOrCopy(access: OrderAccess, eventId: string): Promise<Event | undefined> {
  try {
    return await fetchEvent(eventId);
  } catch (error) {
    if (!isNotFound(error)) throw error;
    const copy = await fetchGuestEvent(access, eventId);
    return copy && eventFromCopy(copy);
  }
}

/** Drops the codes of a token that has stopped working. A lost ticket leaves a notice. */
export function markRevoked({ orderId: id, token }: OrderAccess, code: string): void {
  const order = deviceOrder(id);
  if (order?.token !== token) return;
  const { copy } = order;
  const problem = code === "order-claimed" ? "claimed" : "revoked";
  if (problem === "claimed" && userId.value) return forgetOrders(id);
  if (order.problem) return;
  if (!copy?.tickets.some((ticket) => ticket.code) || isOver(copy.event)) return forgetOrders(id);
  rememberOrder({ id, token, problem, copy: { ...copy, tickets: [] } });
}

export function isOver(event: Event | undefined): boolean {
  return event !== undefined && event.status !== "PUBLISHED" && !event.ongoing;
}
