/** The signed-in organization's invitations to collaborate on events. */
import { useInfiniteQuery, useMutation, useQueryCache } from "@pinia/colada";
import { body, events } from "@/api/client";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { canForAllEvents, organizerId } from "@/teams/acting";

export function useInvitations() {
  return useInfiniteQuery({
    key: () => ["events", "invitations", organizerId.value],
    query: ({ pageParam }) =>
      body(events.GET("/invitations", { params: { query: { cursor: pageParam || undefined } } })),
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    enabled: () => canForAllEvents("edit-events"),
    staleTime: 0,
  });
}

/** Returns a mutation that accepts, declines or leaves a collaboration, given the event ID. */
export function useCollaboration(outcome: "accepted" | "declined" | "left") {
  const cache = useQueryCache();
  return useMutation({
    mutation: (eventId: string) => {
      const path = "/{event_id}/collaboration";
      const options = { params: { path: { event_id: eventId } } };
      return outcome === "accepted"
        ? body(events.PUT(path, options))
        : body(events.DELETE(path, options));
    },
    onSuccess: () => showToast(t(`invitations.${outcome}`)),
    onError: (error) => showSaveError(error),
    onSettled: () => cache.invalidateQueries({ key: ["events"] }).catch(() => undefined),
  });
}
