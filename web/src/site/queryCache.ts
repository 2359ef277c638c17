/** Invalidates cached queries on notifications. Clears them on sign-out and on a change of team. */
import { useQueryCache, type UseQueryEntry } from "@pinia/colada";
import { watch } from "vue";
import { isNotFound } from "@/api/errors";
import { affectsTickets, usePushes, useSignals } from "@/notifications/realtime";
import { acting } from "@/teams/acting";
import { onSignOut } from "@/users/session";

const RETRY_DELAYS_MS = [1_000, 3_000, 10_000, 30_000];
// The chat service can still return a message for a moment after moderators have hidden it.
const MODERATION_DELAY_MS = 3_000;
/** The key prefixes of queries that are never sent for an organization. */
const PERSONAL_KEYS = ["chat", "notifications", "moderation"];

function isEventOrProfile({ key }: Pick<UseQueryEntry, "key">): boolean {
  return key.length === 2 && (key[0] === "events" || key[0] === "users");
}

export function useCacheInvalidation(): void {
  const cache = useQueryCache();
  const retries = new Map<string, ReturnType<typeof setTimeout>>();

  /**
   * Refetches queries and retries failures with backoff, because a notification arrives only once.
   */
  function refetch(keyPrefix: string, tries = 0): void {
    const filter = tries ? { key: [keyPrefix], status: "error" as const } : { key: [keyPrefix] };
    cache.invalidateQueries(filter).catch(() => {
      clearTimeout(retries.get(keyPrefix));
      const delay = RETRY_DELAYS_MS[tries];
      if (delay) retries.set(keyPrefix, setTimeout(refetch, delay, keyPrefix, tries + 1));
    });
  }

  usePushes((push) => {
    refetch(push.event.startsWith("message") ? "chat" : "notifications");
    if (push.event === "message-deleted") setTimeout(refetch, MODERATION_DELAY_MS, "chat");
    if (!affectsTickets(push)) return;
    // An event is cached under its ID and under its slug, so match the data instead of the key.
    const eventId = String(push.data.metadata?.eventId);
    const predicate = ({ state }: UseQueryEntry) =>
      (state.value.data as { eventId?: string } | undefined)?.eventId === eventId;
    cache.invalidateQueries({ key: ["events"], predicate }).catch(() => undefined);
    refetch("ticketing");
  });

  useSignals(({ event }) => {
    // The server was restored from a backup, so any cached data may no longer exist.
    if (event !== "resync") return;
    const keyPrefixes = new Set(cache.getEntries().map(({ key }) => String(key[0])));
    for (const keyPrefix of keyPrefixes) refetch(keyPrefix);
  });

  // A failed refetch retains the previous data, which would keep a hidden event or profile visible.
  cache.$onAction(({ name, args, after }) => {
    if (name !== "setEntryState") return;
    const [entry, state] = args;
    if (state.status !== "error" || state.data === undefined) return;
    if (isNotFound(state.error) && isEventOrProfile(entry))
      after(() => cache.setEntryState(entry, { ...state, data: undefined }));
  });

  function clear(entries: UseQueryEntry[]): void {
    for (const entry of entries) {
      cache.cancel(entry);
      // Disable the entry's GC timer. It removes by key and would evict the next session's entry.
      entry.options &&= { ...entry.options, gcTime: false };
      cache.remove(entry);
    }
  }

  onSignOut(() => clear(cache.getEntries()));
  // The same query returns different data for each organization. Clear it before the page renders.
  watch(
    () => acting.value?.organizationId,
    () => clear(cache.getEntries().filter(({ key }) => !PERSONAL_KEYS.includes(String(key[0])))),
    { flush: "sync" },
  );
}
