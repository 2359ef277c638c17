/** Saving events, their posters and what is sold for them. */
import { body, events, ticketing } from "@/api/client";
import { Failure } from "@/api/failure";
import { eventBody, formOf, isSame, type Form, type TicketChanges } from "@/events/editor/form";
import { ticketBody, type TicketFields } from "@/events/editor/tickets/tickets";
import { whenOf } from "@/events/editor/when/when";
import { eventOf, type Event } from "@/events/queries";
import { userId } from "@/users/session";

/** A request to make a draft, with its idempotency key. */
export interface DraftAttempt {
  form: Form;
  key: string;
}

/** Makes a draft, one only however often the attempt is sent, and returns its id. */
export async function makeDraft({ form, key }: DraftAttempt): Promise<string> {
  const event = JSON.stringify({ ...eventBody(form, "DRAFT"), creatorId: userId.value });
  const params = { header: { "Idempotency-Key": key } };
  const made = await body(events.POST("/", { params, body: { event }, bodySerializer: multipart }));
  return made.eventId;
}

/**
 * Sends an attempt again, and returns its draft; `null` where a new one is needed.
 *
 * @param isStored The attempt can be days old: what was made of its draft since must stay.
 */
export async function resumeDraft(attempt: DraftAttempt, isStored: boolean): Promise<Event | null> {
  try {
    const event = await eventOf(await makeDraft(attempt));
    if (isStored && !(await isUntouched(event, attempt.form))) return null;
    return event.status === "DRAFT" ? event : null;
  } catch (error) {
    if (error instanceof Failure && !error.isTransient) return null;
    throw error;
  }
}

async function isUntouched(event: Event, form: Form): Promise<boolean> {
  if ((await readTickets(event.eventId)).length) return false;
  const stored = formOf(event, [], form.when.timeZone);
  // A stored place has its fields in another order, and none of the empty ones.
  const typed = (one: Form) => eventBody({ ...one, place: { ...one.place, found: null } }, "DRAFT");
  return isSame(typed(stored), typed(form));
}

/** Saves a form over an event as it is stored; its time stays to the second unless it was changed. */
export function changeEvent(stored: Event, form: Form, status: string) {
  const params = { path: { event_id: stored.eventId } };
  const isMoved = !isSame(form.when, whenOf(stored, form.when.timeZone));
  const time = isMoved ? {} : { date: stored.date ?? null, endDate: stored.endDate ?? null };
  // The form shows a zone where the event has none: to store that would be a change.
  const keepsZone = !isMoved && (stored.date || stored.creatorId !== userId.value);
  const zone = keepsZone ? { timeZone: stored.timeZone } : {};
  const changed = { ...eventBody(form, status), ...time, ...zone };
  return body(events.PUT("/{event_id}", { params, body: changed }));
}

export function setPoster(id: string, picture: Blob) {
  const params = { path: { event_id: id } };
  return body(
    events.POST("/{event_id}/poster", {
      params,
      body: { poster: "" },
      bodySerializer: () => multipart({ poster: picture }),
    }),
  );
}

export function readTickets(id: string) {
  const params = { path: { event_id: id } };
  return body(ticketing.GET("/events/{event_id}/ticket-types", { params }));
}

/** Saves changes of types one by one, and tells the id of each that is done, none of a removed one. */
export async function changeTickets(
  eventId: string,
  { made, changed, removed }: TicketChanges,
  { when, currency }: Form,
  done: (ticket: TicketFields, id: string) => void,
): Promise<void> {
  for (const ticket of removed) {
    await withdraw(ticket.id);
    done(ticket, "");
  }
  for (const ticket of changed) {
    // The name stays, and is refused here: `undefined` is not sent.
    const terms = { ...ticketBody(ticket, when, currency), type: undefined };
    const params = { path: { type_id: ticket.id } };
    await body(ticketing.PUT("/ticket-types/{type_id}", { params, body: terms }));
    done(ticket, ticket.id);
  }
  for (const ticket of made) {
    const params = { path: { event_id: eventId } };
    const terms = ticketBody(ticket, when, currency);
    const { id } = await body(
      ticketing.POST("/events/{event_id}/ticket-types", { params, body: terms }),
    );
    done(ticket, id);
  }
}

async function withdraw(id: string): Promise<void> {
  try {
    await body(ticketing.DELETE("/ticket-types/{type_id}", { params: { path: { type_id: id } } }));
  } catch (error) {
    // Done already, by a request whose answer was lost.
    if (!(error instanceof Failure && error.status === 404)) throw error;
  }
}

function multipart(parts: Record<string, unknown>): FormData {
  const data = new FormData();
  for (const [name, value] of Object.entries(parts)) data.append(name, value as string | Blob);
  return data;
}
