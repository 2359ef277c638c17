/** What the signed-in user was told, and how they want to be. */
import { useInfiniteQuery, useMutation, useQueryCache } from "@pinia/colada";
import { body, notifications } from "@/api/client";
import { useSetting } from "@/api/settings";
import type { components } from "@/api/types/notifications";
import { ownZone } from "@/kit/time";
import { tellTabs } from "@/notifications/live";
import { userId } from "@/users/session";

export type Notification = components["schemas"]["NewerView"];
export type Kind = Notification["type"];
export type Preferences = components["schemas"]["PreferencesView"];

const PAGE = 20;
const listKey = () => ["notifications", "list", userId.value];

/** The list, newest first; the newest of several that say the same stands for all. */
export function useNotifications() {
  return useInfiniteQuery({
    key: listKey,
    query: ({ pageParam, signal }) => {
      const query = { grouped: "true" as const, limit: PAGE, before: pageParam || undefined };
      return body(notifications.GET("/v2/notifications", { params: { query }, signal }));
    },
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? page.before : null),
    enabled: () => userId.value !== "",
  });
}

/** Notes that everything up to a number was read; the list says what was new until it is left. */
export function useReading() {
  const cache = useQueryCache();
  const forget = (part: string, refetch = true) =>
    cache.invalidateQueries({ key: ["notifications", part] }, refetch).catch(() => undefined);
  const { mutate: read } = useMutation({
    mutation: (upTo: number) =>
      body(notifications.PUT("/v2/notifications/read", { body: { upTo } })),
    onSuccess: () => {
      tellTabs("news");
      return forget("unread");
    },
  });
  return { read, forgetList: (refetch: boolean) => forget("list", refetch) };
}

/** Returns the preferences that are to differ from those that there are. */
export type PreferencesChange = (current: Preferences) => Partial<Preferences>;

/** Reads and changes preferences; hours are always those of where the reader is. */
export function usePreferences() {
  const { query, update } = useSetting(
    () => ["preferences", userId.value],
    () => body(notifications.GET("/v2/notifications/preferences")),
    (all) => body(notifications.PUT("/v2/notifications/preferences", { body: all })),
  );
  const change = (changes: PreferencesChange) =>
    update((current) => ({ ...current, ...changes(current), timeZone: ownZone() }));
  return { query, change };
}
