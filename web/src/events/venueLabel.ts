import type { Event } from "@/events/queries";

/** Formats an event's venue as `name, city`. */
export function formatVenue({ location }: Event): string {
  return [location?.name, location?.city].filter(Boolean).join(", ");
}
