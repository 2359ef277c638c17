/** Saves guest list entries and sends complimentary tickets. */
import { body, ticketing } from "@/api/client";
import { language } from "@/kit/language";
import { eventParams, type Guest, type GuestKind } from "@/workspace/door/queries";
import { fromInput, toInput } from "@/workspace/door/times";

export type GuestDraft = ReturnType<typeof toDraft>;

export function toDraft(guest: Guest | undefined, timeZone: string) {
  return {
    ticketTypeId: guest?.ticketTypeId ?? "",
    name: guest?.name ?? "",
    plusOnes: (guest?.quantity ?? 1) - 1,
    validUntil: toInput(guest?.validUntil, timeZone),
    note: guest?.note ?? "",
    host: guest?.host ?? "",
    email: "",
    quantity: 1,
    language: language.value,
  };
}

/** Returns a function that saves a form. It updates `guest` if there is one. */
export function guestSaver(eventId: string, kind: GuestKind, timeZone: string, guest?: Guest) {
  // One key per form: if a response is lost, not even an edited retry can add a second entry.
  const params = { ...eventParams(eventId), header: { "Idempotency-Key": crypto.randomUUID() } };
  return (draft: GuestDraft): Promise<Guest> => {
    const { ticketTypeId, name, email, quantity, plusOnes } = draft;
    if (kind === "complimentary-tickets") {
      const tickets = { ticketTypeId, name, email, quantity, language: draft.language };
      const path = "/events/{event_id}/complimentary-tickets";
      return body(ticketing.POST(path, { params, body: tickets }));
    }
    const validUntil = fromInput(draft.validUntil, timeZone, guest?.validUntil);
    // Release 0.2.0 rejects these fields, so they are sent only if they are used.
    const remarks = { note: draft.note || undefined, host: draft.host || undefined };
    const entry = { name, plusOnes, validUntil, ...remarks };
    if (!guest) {
      const path = "/events/{event_id}/guests";
      return body(ticketing.POST(path, { params, body: { ...entry, ticketTypeId } }));
    }
    const ids = { path: { event_id: eventId, order_id: guest.id } };
    return body(
      ticketing.PUT("/events/{event_id}/guests/{order_id}", { params: ids, body: entry }),
    );
  };
}
