/** Queries and mutations for promo codes, promoters and an event's waiting list. */
import { useInfiniteQuery, useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { showToast } from "@/kit/toasts";
import { eventParams } from "@/workspace/door/queries";
import { fetchCodes } from "@/workspace/selling/codes/requests";
import { errorText } from "@/workspace/selling/errors";
import { fetchPromoters } from "@/workspace/selling/promoters/requests";
import { scopeKey, type Scope } from "@/workspace/selling/scope";

export type PromoCode = components["schemas"]["PromoCodeView"];
export type Promoter = components["schemas"]["PromoterView"];
/** The promoter in a dialog. `salesUrl` is known only immediately after adding one. */
export type SelectedPromoter = Pick<Promoter, "id" | "name" | "ref"> &
  Partial<Promoter> & { salesUrl?: string };

const PAGE_SIZE = 25;

/** Queries the codes that start with a prefix, newest first. */
export function useCodes(scope: Scope, prefix: () => string, enabled = () => true) {
  return useInfiniteQuery({
    key: () => ["ticketing", "promo codes", scopeKey(scope), prefix()],
    query: ({ pageParam, entry, signal }) => {
      const query = {
        prefix: String(entry.key.at(-1)) || undefined,
        limit: PAGE_SIZE,
        cursor: pageParam || undefined,
      };
      return fetchCodes(scope, query, signal);
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    enabled,
    staleTime: 0,
  });
}

export function usePromoters(scope: Scope) {
  return useQuery({
    key: ["ticketing", "promoters", scopeKey(scope)],
    query: () => fetchPromoters(scope),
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
