/** Queries for the signed-in organization's private statistics. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, interactions } from "@/api/client";
import { lastDays } from "@/interactions/insights/charts";
import { userId } from "@/users/session";

export const RANGES = [30, 90, 365] as const;
export type Range = (typeof RANGES)[number];

const PAGE_SIZE = 10;

const fetchInsights = (query: { from: string; to: string; limit: number; offset?: number }) => {
  const params = { path: { organization_id: userId.value }, query };
  return body(interactions.GET("/organizations/{organization_id}/insights", { params }));
};

/** Queries the organization's daily counts for the last `range` days. */
export function useDailyCounts(range: () => Range) {
  return useQuery({
    key: () => ["interactions", "insights", "days", range()],
    query: async () => (await fetchInsights({ ...lastDays(range()), limit: 1 })).days,
  });
}

/** Queries the all-time counts of each event, most attendees first. */
export function useEventCounts() {
  return useInfiniteQuery({
    key: ["interactions", "insights", "events"],
    query: async ({ pageParam: offset }) =>
      (await fetchInsights({ ...lastDays(1), limit: PAGE_SIZE, offset })).events,
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.offset + page.limit : null),
  });
}
