/** Lists, imports, exports and removes the contacts of the organizer's audience. */
import { useInfiniteQuery, useMutation, useQueryCache } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { showSaveError } from "@/moderation/errors";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { organizerId } from "@/teams/acting";
import { audiencePath, segmentQuery, type Segment } from "@/workspace/audience/segments";

export type Contact = components["schemas"]["ContactView"];

const PATH = "/organizations/{organization_id}/audience";
const PAGE_SIZE = 25;

export function useContacts(address: () => string) {
  return useInfiniteQuery({
    key: () => ["audience", organizerId.value, "contacts", address()],
    query: ({ pageParam, entry, signal }) => {
      const query = {
        address: String(entry.key.at(-1)) || undefined,
        limit: PAGE_SIZE,
        cursor: pageParam || undefined,
      };
      const params = { path: audiencePath(), query };
      return body(ticketing.GET(`${PATH}/contacts`, { params, signal }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

export function exportSubscribers(segment: Segment): Promise<boolean> {
  const params = { path: audiencePath(), query: segmentQuery(segment) };
  return openLink(ticketing.GET(`${PATH}/csv`, { params, headers: PREFER_LINK }));
}

export function useRefresh() {
  const cache = useQueryCache();
  return () => cache.invalidateQueries({ key: ["audience"] }).catch(() => undefined);
}

export function importContacts(input: components["schemas"]["ContactImportInput"]) {
  return body(ticketing.POST(`${PATH}/imports`, { params: { path: audiencePath() }, body: input }));
}

export function useRemoveContact(contactId: () => string) {
  return useMutation({
    mutation: (action: "unsubscribe" | "erase") => {
      const params = { path: { ...audiencePath(), contact_id: contactId() } };
      return body(
        action === "erase"
          ? ticketing.DELETE(`${PATH}/contacts/{contact_id}`, { params })
          : ticketing.POST(`${PATH}/contacts/{contact_id}/unsubscribe`, { params }),
      );
    },
    onError: (error) => showSaveError(error),
    onSettled: useRefresh(),
  });
}
