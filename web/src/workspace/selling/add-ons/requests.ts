/** Reads and changes an event's add-ons as its organizer. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { eventParams } from "@/workspace/door/queries";

export type AddOnRow = components["schemas"]["AddOnSalesRow"];
type AddOnInput = components["schemas"]["AddOnInput"];

export function useAddOnSales(eventId: string) {
  const params = eventParams(eventId);
  return useQuery({
    key: ["ticketing", "add-on sales", eventId],
    query: () => body(ticketing.GET("/events/{event_id}/add-on-sales", { params })),
    staleTime: 0,
  });
}

/** Creates an add-on, or replaces the terms of the one with `addOnId`. */
export function saveAddOn(eventId: string, addOnId: string | undefined, input: AddOnInput) {
  if (!addOnId) {
    const params = eventParams(eventId);
    return body(ticketing.POST("/events/{event_id}/add-ons", { params, body: input }));
  }
  const params = { path: { event_id: eventId, add_on_id: addOnId } };
  return body(ticketing.PUT("/events/{event_id}/add-ons/{add_on_id}", { params, body: input }));
}

export function deleteAddOn(eventId: string, addOnId: string) {
  const params = { path: { event_id: eventId, add_on_id: addOnId } };
  return body(ticketing.DELETE("/events/{event_id}/add-ons/{add_on_id}", { params }));
}
