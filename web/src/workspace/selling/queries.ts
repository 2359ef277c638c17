/** Queries and mutations for an event's promo codes, promoters and waiting list. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { showToast } from "@/kit/toasts";
import { eventParams } from "@/workspace/door/queries";
import { errorText } from "@/workspace/selling/errors";

export type PromoCode = components["schemas"]["PromoCodeView"];
export type Promoter = components["schemas"]["PromoterView"];

const PAGE_SIZE = 25;

/** Queries the codes that start with a prefix, newest first. */
export function useCodes(eventId: string, prefix: () => string, enabled = () => true) {
  return useInfiniteQuery({
    key: () => ["ticketing", "promo codes", eventId, prefix()],
    query: ({ pageParam, entry, signal }) => {
      const query = {
        prefix: String(entry.key.at(-1)) || undefined,
        limit: PAGE_SIZE,
        cursor: pageParam || undefined,
      };
      const params = { ...eventParams(eventId), query };
      return body(ticketing.GET("/events/{event_id}/promo-codes", { params, signal }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    enabled,
    staleTime: 0,
  });
}

export function usePromoters(eventId: string) {
  const params = eventParams(eventId);
  return useQuery({
    key: ["ticketing", "promoters", eventId],
    query: () => body(ticketing.GET("/events/{event_id}/promoters", { params })),
    staleTime: 0,
  });
}

export function useWaitingList(eventId: string) {
  return useInfiniteQuery({
    key: ["ticketing", "event waiting list", eventId],
    query: ({ pageParam }) => {
      const query = { limit: PAGE_SIZE, cursor: pageParam || undefined };
      const params = { ...eventParams(eventId), query };
      return body(ticketing.GET("/events/{event_id}/waiting-list", { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

/**
 * Returns a function that runs a change, shows its outcome in a toast and refetches ticketing data.
 *
 * The function ignores calls while a change is running. It resolves to whether the change was made.
 */
export function useChange() {
  const cache = useQueryCache();
  const { mutateAsync, isLoading } = useMutation({
    mutation: (request: () => Promise<unknown>) => request(),
    // Refetch after errors too, because the change may have succeeded with its response lost.
    onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
  });
  return async (request: () => Promise<unknown>, confirmation: string): Promise<boolean> => {
    if (isLoading.value) return false;
    try {
      await mutateAsync(request);
    } catch (error) {
      showToast(errorText(error), "bad");
      return false;
    }
    showToast(confirmation);
    return true;
  };
}
