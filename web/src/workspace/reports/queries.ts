/** Queries for the signed-in organization's sales, page views and audience. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, interactions, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { canForAllEvents, organizerId } from "@/teams/acting";
import { lastDays, type Period } from "@/workspace/reports/charts";

export type EventSales = components["schemas"]["EventSalesView"];

const ORGANIZATION = "/organizations/{organization_id}";
const MAX_EVENT_IDS = 50;
const PAGE_SIZE = 10;

function withQuery<Query>(query: Query) {
  return { params: { path: { organization_id: organizerId.value }, query } };
}

/** Queries the sales of a period by day and by source. */
export function useDailySales(period: () => Period) {
  return useQuery({
    key: () => ["ticketing", "dailySales", period()],
    query: () => body(ticketing.GET(`${ORGANIZATION}/sales/days`, withQuery(period()))),
  });
}

/** Queries the daily page views, and the daily activity such as new followers and likes. */
export function useDailyAudience(period: () => Period) {
  return useQuery({
    key: () => ["interactions", "dailyAudience", period()],
    query: async () => {
      const [views, insights] = await Promise.all([
        body(interactions.GET(`${ORGANIZATION}/views/days`, withQuery(period()))),
        body(interactions.GET(`${ORGANIZATION}/insights`, withQuery({ ...period(), limit: 1 }))),
      ]);
      return {
        views: views.items,
        activity: insights.days.map((counts) => ({ ...counts, date: counts.day })),
      };
    },
  });
}

/** Queries the sales and page views of events. Returns a lookup by event ID. */
export function useEventFigures(eventIds: () => string[]) {
  const sales = useEventReport("ticketing", eventIds, (query) =>
    body(ticketing.GET(`${ORGANIZATION}/sales/events`, withQuery(query))),
  );
  const views = useEventReport("interactions", eventIds, (query) =>
    body(interactions.GET(`${ORGANIZATION}/views/events`, withQuery(query))),
  );
  return (id: string) => ({
    sales: sales.value?.find(({ eventId }) => eventId === id),
    views: views.value && (views.value.find(({ eventId }) => eventId === id)?.views ?? 0),
  });
}

/** Queries a report on several events, in batches that fit the API's limit. */
function useEventReport<Item>(
  service: string,
  eventIds: () => string[],
  fetchBatch: (query: { eventIds: string }) => Promise<{ items: Item[] }>,
) {
  return useQuery<Item[]>({
    key: () => [service, "eventReport", eventIds()],
    query: async () => {
      const remaining = [...eventIds()];
      const items: Item[] = [];
      while (remaining.length) {
        const batch = await fetchBatch({ eventIds: remaining.splice(0, MAX_EVENT_IDS).join() });
        items.push(...batch.items);
      }
      return items;
    },
    enabled: () => canForAllEvents("read-sales"),
    placeholderData: (previous) => previous,
  }).data;
}

/** Queries the attendees, likes and reviews of each event, most attendees first. */
export function useEventCounts() {
  return useInfiniteQuery({
    key: ["interactions", "eventCounts"],
    query: async ({ pageParam }) => {
      const options = withQuery({
        ...lastDays(1),
        limit: PAGE_SIZE,
        cursor: pageParam || undefined,
      });
      return (await body(interactions.GET(`${ORGANIZATION}/insights`, options))).events;
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
  });
}
