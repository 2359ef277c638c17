/** Deletes a draft, or cancels a published event and refunds its tickets. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { body, events } from "@/api/client";
import { ApiError } from "@/api/errors";

export function useRemoveEvent() {
  const cache = useQueryCache();
  return useMutation({
    mutation: async ({ id, isPublished }: { id: string; isPublished: boolean }) => {
      // `ifStatus` prevents cancelling a draft that was published in the meantime.
      // With `immediate`, an event that has orders prompts for the password instead of waiting.
      const query = { immediate: true, ifStatus: isPublished ? "PUBLISHED" : "DRAFT" } as const;
      try {
        await body(events.DELETE("/{event_id}", { params: { path: { event_id: id }, query } }));
      } catch (error) {
        // Only the creator sees this action, so a 403 means that the draft is already deleted.
        const isGone =
          error instanceof ApiError && error.status === 403 && error.code !== "account-suspended";
        if (isPublished || !isGone) throw error;
      }
    },
    onSettled: () => cache.invalidateQueries({ key: ["events"] }, false),
  });
}
