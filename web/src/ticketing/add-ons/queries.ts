/** Queries the add-ons that an event has on sale. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";

export function useAddOns(eventId: string) {
  const params = { path: { event_id: eventId } };
  return useQuery({
    key: ["ticketing", "add-ons", eventId],
    query: async () => (await body(ticketing.GET("/events/{event_id}/add-ons", { params }))).items,
  });
}
