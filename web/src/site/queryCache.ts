/** Keeps what the app has read true: read anew after a push, and gone after a sign-out. */
import { useQueryCache } from "@pinia/colada";
import { changesTickets, usePushes } from "@/notifications/live";
import { onSignOut } from "@/users/session";

const PAUSES_MS = [1_000, 3_000, 10_000, 30_000];

export function useCacheUpkeep(): void {
  const cache = useQueryCache();
  const retries = new Map<string, ReturnType<typeof setTimeout>>();

  /** Reads again what fails, too: the push that told of a change does not come twice. */
  function refetch(about: string, tries = 0): void {
    const filter = tries ? { key: [about], status: "error" as const } : { key: [about] };
    cache.invalidateQueries(filter).catch(() => {
      clearTimeout(retries.get(about));
      const pause = PAUSES_MS[tries];
      if (pause) retries.set(about, setTimeout(refetch, pause, about, tries + 1));
    });
  }

  usePushes((push) => {
    refetch(push.event.startsWith("message") ? "chat" : "notifications");
    if (!changesTickets(push)) return;
    const key = ["events", String(push.data.metadata?.eventId)];
    cache.invalidateQueries({ key, exact: true }).catch(() => undefined);
    refetch("ticketing");
  });

  onSignOut(() => {
    for (const entry of cache.getEntries()) {
      cache.cancel(entry);
      // Its timer removes by key, and would hit the entry of the same person's next session.
      entry.options &&= { ...entry.options, gcTime: false };
      cache.remove(entry);
    }
  });
}
