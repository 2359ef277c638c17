/** Whether somebody is here just now, and whether they are writing. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { onScopeDispose, ref } from "vue";
import { body, notifications } from "@/api/client";
import { signal, usePresenceSubscription, usePushes, useSignals } from "@/notifications/live";

const SHOWN_MS = 5_000;
const TOLD_EVERY_MS = 3_000;

/** Whether somebody has this site open anywhere. */
export function useOnline(id: string) {
  const cache = useQueryCache();
  // Apart from what is fresh again with each push.
  const key = ["presence", id];
  usePresenceSubscription(id);
  usePushes(({ event }) => {
    // Presence is hidden until the first message of a conversation.
    if (event === "message" && !cache.getQueryData(key)) {
      cache.invalidateQueries({ key }).catch(() => undefined);
    }
  });
  useSignals(({ event, data }) => {
    // They may have come or gone while this page had no socket.
    if (event === "registered") cache.invalidateQueries({ key }).catch(() => undefined);
    if (data.userId !== id) return;
    if (event === "user-online") cache.setQueryData(key, true);
    if (event === "user-offline") cache.setQueryData(key, false);
  });
  return useQuery({
    key,
    query: async () => {
      const path = { user_id: id };
      return (await body(notifications.GET("/users/{user_id}/is-online", { params: { path } })))
        .isOnline;
    },
  });
}

/** Whether somebody is writing to the signed-in user, and telling them of the other way round. */
export function useTyping(id: string) {
  const isTyping = ref(false);
  let timer: ReturnType<typeof setTimeout> | undefined;
  let toldAt = 0;

  function show(typing: boolean): void {
    clearTimeout(timer);
    isTyping.value = typing;
    if (typing) timer = setTimeout(() => (isTyping.value = false), SHOWN_MS);
  }

  function tell(): void {
    if (Date.now() - toldAt < TOLD_EVERY_MS) return;
    toldAt = Date.now();
    signal("typing", { recipientId: id });
  }

  useSignals(({ event, data }) => event === "typing" && data.userId === id && show(true));
  usePushes(({ data }) => data.metadata?.senderId === id && show(false));
  onScopeDispose(() => clearTimeout(timer));
  return { isTyping, tell };
}
