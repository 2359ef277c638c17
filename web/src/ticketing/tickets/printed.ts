/** Printed tickets: those that were asked for last are on this device, for doors without a network. */
import { body, ticketing } from "@/api/client";
import { Failure } from "@/api/failure";
import { keepOwn, own } from "@/kit/ownStorage";
import { userId } from "@/users/session";

const NAME = "printed";
/** A document is about 100 kB, and all that a site may keep this way 5 MB. */
const MAX_KEPT = 5;

interface Printed {
  eventId: string;
  /** The document in base64: the store takes text alone. */
  content: string;
}

/**
 * Returns somebody's tickets of a night as a document.
 * @throws {Failure} where there is none; of status 0 where no network and no earlier one is.
 */
export async function printed(eventId: string): Promise<Blob> {
  const owner = userId.value;
  const kept = own<Printed[]>(NAME) ?? [];
  const params = { path: { user_id: owner, event_id: eventId } };
  const path = "/users/{user_id}/events/{event_id}/pdf";
  try {
    const document = await body(ticketing.GET(path, { params, parseAs: "blob" }));
    const others = kept.filter((one) => one.eventId !== eventId);
    const newest = { eventId, content: await encoded(document) };
    // Whoever signed out meanwhile leaves nothing.
    if (userId.value === owner) keepOwn(NAME, [newest, ...others].slice(0, MAX_KEPT));
    return document;
  } catch (error) {
    const known = kept.find((one) => one.eventId === eventId);
    if (!known || !(error instanceof Failure) || ![0, 429].includes(error.status)) throw error;
    return decoded(known.content);
  }
}

/** Returns the tickets of one order as a document; it is not kept. */
export function printedOrder(orderId: string): Promise<Blob> {
  const params = { path: { order_id: orderId } };
  return body(ticketing.GET("/orders/{order_id}/pdf", { params, parseAs: "blob" }));
}

async function encoded(document: Blob): Promise<string> {
  const bytes = new Uint8Array(await document.arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

function decoded(content: string): Blob {
  const bytes = Uint8Array.from(atob(content), (sign) => sign.charCodeAt(0));
  return new Blob([bytes], { type: "application/pdf" });
}
