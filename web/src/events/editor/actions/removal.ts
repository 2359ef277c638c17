/** Taking an event away: a draft disappears, a public one is cancelled and paid back. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { body, events } from "@/api/client";
import { Failure } from "@/api/failure";

export function useRemoval() {
  const cache = useQueryCache();
  return useMutation({
    mutation: async ({ id, isPublished }: { id: string; isPublished: boolean }) => {
      // A draft that has been published meanwhile would be cancelled.
      const query = { ifStatus: isPublished ? "PUBLISHED" : "DRAFT" };
      try {
        await body(events.DELETE("/{event_id}", { params: { path: { event_id: id }, query } }));
      } catch (error) {
        // Only its creator is offered this: a draft that is "not theirs" is gone already.
        if (isPublished || !(error instanceof Failure && error.status === 403)) throw error;
      }
    },
    onSettled: () => cache.invalidateQueries({ key: ["events"] }, false),
  });
}
