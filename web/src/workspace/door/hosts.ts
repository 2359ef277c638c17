/** The hosts of an event's guest list. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { t } from "@/kit/language";
import { doorKey, eventParams } from "@/workspace/door/queries";

export type Host = components["schemas"]["GuestHostView"];

export const SCOPE_LABELS = {
  event: "hosts.thisEvent",
  series: "standing.series",
  organization: "standing.organization",
} as const;

export function useHosts(eventId: string) {
  const params = eventParams(eventId);
  return useQuery({
    key: doorKey(eventId, "hosts"),
    query: () => body(ticketing.GET("/events/{event_id}/guest-hosts", { params })),
    staleTime: 0,
  });
}

/** Describes how much of a host's allowance is used. */
export function usageText({ people, allowance }: Host): string {
  return typeof allowance === "number"
    ? t("hosts.used", { people, allowance })
    : t("hosts.people", { count: people });
}
