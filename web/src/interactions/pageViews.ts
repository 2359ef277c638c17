/** Reports the views of event pages. Nothing is stored in the browser. */
import { watch } from "vue";
import { interactions } from "@/api/client";
import type { Event } from "@/events/queries";

/** Reports one view of an event. The server ignores repeats and organizers. */
export function usePageView(event: () => Event | undefined): void {
  watch(
    () => event()?.status !== "DRAFT" && event()?.eventId,
    (eventId) => {
      if (!eventId) return;
      const params = { path: { event_id: eventId } };
      // A failure affects only the statistics, so the visitor is not notified.
      interactions.POST("/events/{event_id}/views", { params }).catch(() => undefined);
    },
    { immediate: true },
  );
}
