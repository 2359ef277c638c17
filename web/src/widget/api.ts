/** Reads public data. No request carries a credential, or a header that needs a preflight. */
import type { components } from "@/api/types/events";
import type { components as ticketing } from "@/api/types/ticketing";
import type { Event, SearchPage } from "@/events/queries";
import { syncClockWith } from "@/kit/clock";
import type { Zone } from "@/ticketing/tables/zones";
import type { TicketType } from "@/ticketing/types";
import type { SaleTerms } from "@/ticketing/waiting-list/rules";
import { origin } from "@/widget/site";

export interface Sale {
  terms: SaleTerms;
  types: TicketType[];
  zones: Zone[];
  code: PromoCode;
}

/** A code that could not be checked has no `ticketTypes`, and is still passed to the checkout. */
interface PromoCode {
  text: string;
  ticketTypes?: TicketType[];
}

/** An event, with its sale if it is published. */
export interface EventOffer {
  event: Event;
  sale?: Sale;
}

export interface Listing {
  events: Event[];
  hasMore: boolean;
}

/** The server has rejected a request, so repeating it would not help. */
export class RejectedError extends Error {}

const TIMEOUT_MS = 10_000;

async function get<Body>(path: string, query: Record<string, string> = {}): Promise<Body> {
  const url = new URL(`/api/${path}`, origin);
  url.search = new URLSearchParams(query).toString();
  const sentAt = Date.now();
  const response = await fetch(url, {
    credentials: "omit",
    referrerPolicy: "no-referrer",
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  syncClockWith(response, sentAt);
  if ([400, 404, 409].includes(response.status)) throw new RejectedError(path);
  if (!response.ok) throw new Error(`${path} returned ${response.status}`);
  return response.json();
}

async function checkCode(eventPath: string, text: string): Promise<PromoCode> {
  if (!text) return { text };
  try {
    type Offer = ticketing["schemas"]["CodeOfferView"];
    const { code, ticketTypes } = await get<Offer>(`${eventPath}/promo-code`, { code: text });
    return { text: code, ticketTypes };
  } catch (error) {
    // A snippet outlives its code. Buyers who never saw the code must not get an error about it.
    return { text: error instanceof RejectedError ? "" : text };
  }
}

export async function loadEvent(id: string, codeText: string): Promise<EventOffer> {
  const event = await get<Event>(`events/${encodeURIComponent(id)}`);
  // The ID can be empty, or the name of another route, such as `search`.
  if (!event.eventId) throw new RejectedError(id);
  if (event.status !== "PUBLISHED") return { event };
  const path = `ticketing/events/${event.eventId}`;
  const [terms, publicTypes, code] = await Promise.all([
    get<SaleTerms>(path),
    get<TicketType[]>(`${path}/ticket-types`),
    checkCode(path, codeText),
  ]).catch((cause) => {
    // Ticketing learns of a new event a moment later, so even a 404 is temporary.
    throw new Error("the tickets are unavailable", { cause });
  });
  const zones = terms.hasTables ? (await get<{ items: Zone[] }>(`${path}/table-zones`)).items : [];
  return { event, sale: { terms, types: code.ticketTypes ?? publicTypes, zones, code } };
}

export async function loadSeries(id: string, limit: number): Promise<Listing> {
  type Series = components["schemas"]["PublicSeriesView"];
  const { nights } = await get<Series>(`events/series/${encodeURIComponent(id)}`);
  return { events: nights.slice(0, limit), hasMore: nights.length > limit };
}

/** Loads an organizer's upcoming events with a search that is cached and reads one index. */
export async function loadOrganizer(id: string, limit: number): Promise<Listing> {
  const { items, hasMore } = await get<SearchPage>("events/search", {
    limit: String(limit),
    organizationId: id,
    status: "PUBLISHED",
    sortBy: "date",
    sortOrder: "asc",
  });
  // The search also finds nothing for an unknown ID.
  if (!items.length) await get(`users/${encodeURIComponent(id)}`);
  return { events: items, hasMore };
}
