/** Router locations of event pages. */

/** Returns the location of an event's public page, by slug if the event has one. */
export function eventRoute(event: { eventId: string; slug?: string | null }) {
  return { name: "event", params: { id: event.slug ?? event.eventId } };
}
