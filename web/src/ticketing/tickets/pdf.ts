/** Fetches ticket PDFs and caches the most recent ones for offline use. */
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { setUserItem, getUserItem } from "@/kit/userStorage";
import type { Ticket } from "@/ticketing/types";
import { userId } from "@/users/session";

const STORAGE_KEY = "printed";
// localStorage holds as few as 2.5 million characters, and the offline tickets must fit too.
const MAX_CACHED = 3;
const MAX_CACHED_BYTES = 400_000;

interface CachedPdf {
  eventId: string;
  /** The tickets' IDs and generations. Once they differ, the PDF may contain an invalid code. */
  fingerprint: string;
  /** The PDF in base64, because localStorage can store only strings. */
  content: string;
}

/**
 * Fetches the user's tickets for an event as a PDF, using the cache if offline or rate limited.
 * @throws {ApiError} if the request fails and no cached copy applies.
 */
export async function fetchTicketsPdf(eventId: string, tickets: Ticket[]): Promise<Blob> {
  const owner = userId.value;
  const fingerprint = tickets
    .filter(({ resaleStatus }) => !resaleStatus)
    .map(({ id, generation }) => `${id}:${generation}`)
    .join();
  const cachedPdfs = getUserItem<CachedPdf[]>(STORAGE_KEY) ?? [];
  const params = { path: { user_id: owner, event_id: eventId } };
  const path = "/users/{user_id}/events/{event_id}/pdf";
  try {
    const document = await body(ticketing.GET(path, { params, parseAs: "blob" }));
    const others = cachedPdfs.filter((pdf) => pdf.eventId !== eventId);
    const newest =
      document.size > MAX_CACHED_BYTES
        ? []
        : [{ eventId, fingerprint, content: await toBase64(document) }];
    // Store nothing if the user signed out during the request.
    if (userId.value === owner)
      setUserItem(STORAGE_KEY, [...newest, ...others].slice(0, MAX_CACHED));
    return document;
  } catch (error) {
    const cached = cachedPdfs.find(
      (pdf) => pdf.eventId === eventId && pdf.fingerprint === fingerprint,
    );
    if (!cached || !(error instanceof ApiError) || ![0, 429].includes(error.status)) throw error;
    return fromBase64(cached.content);
  }
}

/** Fetches the tickets of one order as a PDF, without caching it. */
export function fetchOrderPdf(orderId: string): Promise<Blob> {
  const params = { path: { order_id: orderId } };
  return body(ticketing.GET("/orders/{order_id}/pdf", { params, parseAs: "blob" }));
}

/** Fetches one ticket as a PDF, without caching it. */
export function fetchTicketPdf(ticketId: string): Promise<Blob> {
  const params = { path: { ticket_id: ticketId } };
  return body(ticketing.GET("/tickets/{ticket_id}/pdf", { params, parseAs: "blob" }));
}

async function toBase64(document: Blob): Promise<string> {
  const bytes = new Uint8Array(await document.arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

function fromBase64(content: string): Blob {
  const bytes = Uint8Array.from(atob(content), (character) => character.charCodeAt(0));
  return new Blob([bytes], { type: "application/pdf" });
}
