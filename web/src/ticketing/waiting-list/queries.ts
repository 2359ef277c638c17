/** Queries and changes the waiting list entries of the account and of this device. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { computed, toValue, watch, type ComputedRef, type MaybeRefOrGetter } from "vue";
import { body, ticketing } from "@/api/client";
import { language } from "@/kit/language";
import { useDocumentVisible } from "@/kit/media";
import { bearer, isRevoked } from "@/ticketing/guest-checkout/api";
import {
  deviceOrders,
  guestUserId,
  isKind,
  rememberLink,
} from "@/ticketing/guest-checkout/deviceOrders";
import { isActive, openOffers, type Entry, type Offer } from "@/ticketing/waiting-list/rules";
import { userId } from "@/users/session";

export type { Offer };

/** The size of the only page that is read. The API lists the active entries first. */
const MAX_ENTRIES = 100;
// Offers arrive as notifications, but a change of position does not.
const POLL_MS = 60_000;

/** Queries the user's waiting and offered entries for one event, or for all events. */
export function useActiveEntries(eventId?: MaybeRefOrGetter<string>) {
  const links = computed(() =>
    deviceOrders.value.filter((order) => {
      const isOfEvent =
        !toValue(eventId) || (order.eventId ?? toValue(eventId)) === toValue(eventId);
      return isKind(order.id, "entry") && isOfEvent;
    }),
  );
  const query = useQuery({
    key: () => [
      "ticketing",
      "waiting list",
      userId.value,
      toValue(eventId) ?? "all",
      links.value.map(({ token }) => token),
    ],
    query: async () => {
      const own = userId.value ? [fetchEntries(userId.value, toValue(eventId))] : [];
      const linked = links.value.map(({ id, token }) =>
        fetchEntries(guestUserId(id), toValue(eventId), bearer(token)).catch((error: unknown) => {
          if (!isRevoked(error)) throw error;
          return [];
        }),
      );
      return (await Promise.all([...own, ...linked])).flat();
    },
    enabled: () => (userId.value !== "" || links.value.length > 0) && toValue(eventId) !== "",
  });
  const entries = computed(() => query.data.value ?? []);
  const isVisible = useDocumentVisible();

  watch(
    () => entries.value.length > 0 && isVisible.value,
    (shouldPoll, _previous, onCleanup) => {
      if (!shouldPoll) return;
      const timer = setInterval(() => void query.refresh(), POLL_MS);
      onCleanup(() => clearInterval(timer));
    },
    { immediate: true },
  );
  return entries;
}

async function fetchEntries(ownerId: string, eventId?: string, headers = {}): Promise<Entry[]> {
  const params = { path: { user_id: ownerId }, query: { eventId, limit: MAX_ENTRIES } };
  const request = ticketing.GET("/users/{user_id}/waiting-list-entries", { params, headers });
  return (await body(request)).items.filter(isActive);
}

/** Returns the user's open offers for an event. The list is empty while loading. */
export function useOffers(eventId: MaybeRefOrGetter<string>): ComputedRef<Offer[]> {
  const entries = useActiveEntries(eventId);
  return computed(() => openOffers(entries.value));
}

/** Returns the requests that change an entry. They refetch the entries and the stock. */
export function useWaitingListChanges() {
  const cache = useQueryCache();
  const refetch = () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined);
  const url = "/ticket-types/{type_id}/waiting-list-entry";

  async function join(typeId: string, quantity: number, headers: Record<string, string>) {
    const params = { path: { type_id: typeId } };
    const options = { params, headers, body: { quantity, language: language.value } };
    try {
      const entry = await body(ticketing.PUT(url, options));
      if (entry.linkToken) rememberLink(entry.linkToken, entry.eventId);
      return entry;
    } finally {
      await refetch();
    }
  }

  function optionsFor({ ticketTypeId, linkToken }: Entry) {
    const headers = linkToken ? bearer(linkToken) : {};
    return { params: { path: { type_id: ticketTypeId } }, headers };
  }

  function leave(entry: Entry) {
    return body(ticketing.DELETE(url, optionsFor(entry))).finally(refetch);
  }

  function decline(entry: Entry) {
    const request = ticketing.DELETE(
      "/ticket-types/{type_id}/waiting-list-offer",
      optionsFor(entry),
    );
    return body(request).finally(refetch);
  }

  return { join, leave, decline };
}
