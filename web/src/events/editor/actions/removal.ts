/** Taking an event away: a draft disappears, a public one is cancelled and paid back. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { body, events, ticketing } from "@/api/client";
import { Failure } from "@/api/failure";

const TRIES = 8;
const PAUSE_MS = 1_000;

export function useRemoval() {
  const cache = useQueryCache();
  return useMutation({
    /** Returns whether all that was paid is on its way back. */
    mutation: async ({ id, isPaidBack }: { id: string; isPaidBack: boolean }) => {
      // A draft that has been published meanwhile would be cancelled.
      const query = { ifStatus: isPaidBack ? "PUBLISHED" : "DRAFT" };
      try {
        await body(events.DELETE("/{event_id}", { params: { path: { event_id: id }, query } }));
      } catch (error) {
        // Only its creator is offered this: a draft that is "not theirs" is gone already.
        if (isPaidBack || !(error instanceof Failure && error.status === 403)) throw error;
      }
      return !isPaidBack || payBack(id);
    },
    onSettled: () => cache.invalidateQueries({ key: ["events"] }, false),
  });
}

/** Pays everybody back, as soon as ticketing has heard that the event is cancelled. */
async function payBack(id: string): Promise<boolean> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    try {
      await body(
        ticketing.POST("/events/{event_id}/refund", { params: { path: { event_id: id } } }),
      );
      return true;
    } catch (error) {
      const mayPass =
        error instanceof Failure && ([409, 503].includes(error.status) || error.isInDoubt);
      if (!mayPass) return false;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
  return false;
}
