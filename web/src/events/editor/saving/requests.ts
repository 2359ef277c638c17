/** API calls that save events, posters and ticket types. */
import { body, events, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import { eventBody, toForm, isEqual, type Form, type TicketChanges } from "@/events/editor/form";
import { sortedTiers, type Tier } from "@/events/editor/refunds/policy";
import { toSchedule } from "@/events/editor/schedule/schedule";
import { ticketBody, type TicketFields } from "@/events/editor/tickets/tickets";
import { fetchEvent, type Event } from "@/events/queries";
import { organizerId } from "@/teams/acting";

/** A request to create a draft, with its idempotency key. */
export interface DraftAttempt {
  form: Form;
  key: string;
}

/** Creates a draft and returns its ID. Repeating the same attempt does not create a duplicate. */
export async function createDraft({ form, key }: DraftAttempt): Promise<string> {
  const event = JSON.stringify({ ...eventBody(form, "DRAFT"), creatorId: organizerId.value });
  const params = { header: { "Idempotency-Key": key } };
  const created = await body(
    events.POST("/", { params, body: { event }, bodySerializer: multipart }),
  );
  return created.eventId;
}

/**
 * Repeats a create request and returns its draft, or `null` if a new draft is needed.
 *
 * @param isFromBackup Whether the attempt was restored from storage. Such an attempt can be days
 * old, so its draft is reused only if it has not been edited since.
 */
export async function resumeDraft(
  attempt: DraftAttempt,
  isFromBackup: boolean,
): Promise<Event | null> {
  try {
    const event = await fetchEvent(await createDraft(attempt));
    if (isFromBackup && !(await isUntouched(event, attempt.form))) return null;
    return event.status === "DRAFT" ? event : null;
  } catch (error) {
    if (error instanceof ApiError && !error.isTransient) return null;
    throw error;
  }
}

async function isUntouched(event: Event, form: Form): Promise<boolean> {
  if ((await fetchTicketTypes(event.eventId)).length) return false;
  const stored = toForm(event, [], form.when.timeZone);
  // Ignore the original location object, because the server reorders it and drops empty fields.
  const normalize = (values: Form) =>
    eventBody({ ...values, place: { ...values.place, original: null } }, "DRAFT");
  return isEqual(normalize(stored), normalize(form));
}

/** Updates an event from the form. Unchanged times keep their stored value, including seconds. */
export function updateEvent(stored: Event, form: Form, status: string) {
  // With `immediate`, a new co-host of an event with orders prompts for the password.
  const params = { path: { event_id: stored.eventId }, query: { immediate: true } };
  const isMoved = !isEqual(form.when, toSchedule(stored, form.when.timeZone));
  const time = isMoved ? {} : { date: stored.date ?? null, endDate: stored.endDate ?? null };
  // The form shows a default time zone for an event without one. Do not save it unintentionally.
  const keepsZone = !isMoved && (stored.date || stored.creatorId !== organizerId.value);
  const zone = keepsZone ? { timeZone: stored.timeZone } : {};
  const changed = { ...eventBody(form, status), ...time, ...zone };
  return body(events.PUT("/{event_id}", { params, body: changed }));
}

export function uploadPoster(id: string, picture: Blob) {
  const params = { path: { event_id: id } };
  return body(
    events.POST("/{event_id}/poster", {
      params,
      body: { poster: "" },
      bodySerializer: () => multipart({ poster: picture }),
    }),
  );
}

export function fetchTicketTypes(id: string) {
  const params = { path: { event_id: id } };
  return body(ticketing.GET("/events/{event_id}/ticket-types", { params }));
}

/** Fetches the refund policy. It is empty if the ticketing service does not know the event yet. */
export async function fetchRefundPolicy(id: string): Promise<Tier[]> {
  const params = { path: { event_id: id } };
  try {
    return (await body(ticketing.GET("/events/{event_id}", { params }))).refundPolicy ?? [];
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return [];
    throw error;
  }
}

export function saveRefundPolicy(id: string, tiers: Tier[]) {
  const options = { params: { path: { event_id: id } }, body: { tiers: sortedTiers(tiers) } };
  return body(ticketing.PUT("/events/{event_id}/refund-policy", options));
}

/** Saves ticket type changes in sequence. `onSaved` gets each type's ID, or "" after a deletion. */
export async function saveTicketTypes(
  eventId: string,
  { created, changed, removed }: TicketChanges,
  { when, currency }: Form,
  onSaved: (ticket: TicketFields, id: string) => void,
): Promise<void> {
  for (const ticket of removed) {
    await deleteTicketType(ticket.id);
    onSaved(ticket, "");
  }
  for (const ticket of changed) {
    // The update endpoint rejects the name (`type`), so omit it.
    const payload = { ...ticketBody(ticket, when, currency), type: undefined };
    const params = { path: { type_id: ticket.id } };
    await body(ticketing.PUT("/ticket-types/{type_id}", { params, body: payload }));
    onSaved(ticket, ticket.id);
  }
  for (const ticket of created) {
    const params = { path: { event_id: eventId } };
    const payload = ticketBody(ticket, when, currency);
    const { id } = await body(
      ticketing.POST("/events/{event_id}/ticket-types", { params, body: payload }),
    );
    onSaved(ticket, id);
  }
}

async function deleteTicketType(id: string): Promise<void> {
  // With `immediate`, a type that has sold tickets prompts for the password instead of waiting.
  const params = { path: { type_id: id }, query: { immediate: true } };
  try {
    await body(ticketing.DELETE("/ticket-types/{type_id}", { params }));
  } catch (error) {
    // A 404 means that an earlier request deleted the ticket type but its response was lost.
    if (!(error instanceof ApiError && error.status === 404)) throw error;
  }
}

function multipart(parts: Record<string, unknown>): FormData {
  const data = new FormData();
  for (const [name, value] of Object.entries(parts)) data.append(name, value as string | Blob);
  return data;
}
