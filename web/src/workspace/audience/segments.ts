/** Segments: fixed filters that select subscribers by their tickets for the organizer's events. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import { language } from "@/kit/language";
import { organizerId } from "@/teams/acting";

/** The `Segment` of services/contracts/audience.py. */
export interface Segment {
  activity?: "any" | "bought" | "attended";
  eventIds?: string[];
  city?: string;
  visitedWithinDays?: number | null;
  notVisitedForDays?: number | null;
}

/** Returns the segment of all subscribers. */
export function everyone(): Segment {
  return { activity: "any", eventIds: [], city: "" };
}

/** Returns the query parameters of a segment. The screens choose at most one event. */
export function segmentQuery(segment: Segment) {
  return {
    activity: segment.activity,
    eventId: segment.eventIds?.[0],
    city: segment.city || undefined,
    visitedWithinDays: segment.visitedWithinDays ?? undefined,
    notVisitedForDays: segment.notVisitedForDays ?? undefined,
  };
}

export function audiencePath() {
  return { organization_id: organizerId.value };
}

/** Queries the number of subscribers, the cities for segments, and the declaration for imports. */
export function useAudience() {
  return useQuery({
    key: () => ["audience", organizerId.value, "summary", language.value],
    query: () => {
      const params = { path: audiencePath(), query: { wordingLanguage: language.value } };
      return body(ticketing.GET("/organizations/{organization_id}/audience", { params }));
    },
    staleTime: 0,
  });
}

export function useSegmentSize(segment: () => Segment) {
  return useQuery({
    key: () => ["audience", organizerId.value, "size", JSON.stringify(segmentQuery(segment()))],
    query: ({ signal }) => {
      const params = { path: audiencePath(), query: segmentQuery(segment()) };
      return body(
        ticketing.GET("/organizations/{organization_id}/audience/size", { params, signal }),
      );
    },
    staleTime: 0,
  });
}
