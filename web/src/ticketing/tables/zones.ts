/** An event's table zones and their no-show cut-off. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { locale } from "@/kit/language";
import { parseUtc, type EventTimes } from "@/kit/time";

export type Zone = components["schemas"]["ZoneView"];
export type Rate = components["schemas"]["TableRateView"];
export type Seat = components["schemas"]["TableSeatView"];
export type Booking = components["schemas"]["TableBookingView"];

/** Queries the zones of an event. Without an ID, nothing is requested. */
export function useZones(eventId: () => string) {
  return useQuery({
    key: () => ["ticketing", "types", eventId(), "zones"],
    query: async () => {
      const params = { path: { event_id: eventId() } };
      return (await body(ticketing.GET("/events/{event_id}/table-zones", { params }))).items;
    },
    enabled: () => eventId() !== "",
  });
}

/** Formats the time on the venue's clock at some minutes after the start, such as `Sat 01:00`. */
export function formatCutOff(event: EventTimes | undefined, minutes: number): string {
  if (!event?.date) return "";
  // Swedish dates are in ISO order. As UTC, the venue's clock has no daylight saving changes.
  const start = parseUtc(event.date).toLocaleString("sv-SE", { timeZone: event.timeZone ?? "UTC" });
  const cutOff = new Date(parseUtc(start.replace(" ", "T")).getTime() + minutes * 60_000);
  const options = {
    weekday: "short",
    hour: "2-digit",
    minute: "2-digit",
    timeZone: "UTC",
  } as const;
  return cutOff.toLocaleString(locale.value, options);
}
