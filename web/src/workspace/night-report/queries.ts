/** Reads and downloads the night report of an event. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { openLink, PREFER_LINK } from "@/site/downloads";

export type NightReport = components["schemas"]["NightReportView"];
export type Takings = components["schemas"]["NightTakingsView"];

export function useNightReport(eventId: string) {
  const params = { path: { event_id: eventId } };
  return useQuery({
    key: ["ticketing", "nightReport", eventId],
    query: () => body(ticketing.GET("/events/{event_id}/night-report", { params })),
    staleTime: 0,
  });
}

export function downloadNightReport(eventId: string, format: "pdf" | "csv"): Promise<boolean> {
  const params = { path: { event_id: eventId } };
  const path = `/events/{event_id}/night-report/${format}` as const;
  return openLink(ticketing.GET(path, { params, headers: PREFER_LINK }));
}
