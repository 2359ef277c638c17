/** The secret URL of the user's calendar feed. */
import { useQuery } from "@pinia/colada";
import { body, events } from "@/api/client";
import { ApiError } from "@/api/errors";
import { userId } from "@/users/session";

export const calendarKey = () => ["events", "calendar", userId.value];

/** Queries the user's calendar feed URL, which is empty if the user has not created one. */
export function useCalendarUrl() {
  return useQuery({ key: calendarKey, query: fetchCalendarUrl });
}

async function fetchCalendarUrl(): Promise<string> {
  try {
    return (await body(events.GET("/calendar"))).url;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return "";
    throw error;
  }
}
