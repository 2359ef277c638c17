/** Online status and typing indicators. */
import { useQuery, useQueryCache } from "@pinia/colada";
import { onScopeDispose, ref } from "vue";
import { body, notifications } from "@/api/client";
import {
  sendSignal,
  usePresenceSubscription,
  usePushes,
  useSignals,
} from "@/notifications/realtime";

const DISPLAY_MS = 5_000;
const TYPING_THROTTLE_MS = 3_000;

/** Queries whether a user is online, and updates the result in real time. */
export function useOnline(id: string) {
  const cache = useQueryCache();
  // The key is outside "chat", so that incoming messages do not refetch the online status.
  const key = ["presence", id];
  usePresenceSubscription(id);
  usePushes(({ event }) => {
    // Presence is hidden until the first message of a conversation.
    if (event === "message" && !cache.getQueryData(key)) {
      cache.invalidateQueries({ key }).catch(() => undefined);
    }
  });
  useSignals(({ event, data }) => {
    // The online status may have changed while the socket was disconnected.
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

/** Tracks whether a partner is typing. `notifyTyping` sends the user's own typing indicator. */
export function useTyping(id: string) {
  const isTyping = ref(false);
  let timer: ReturnType<typeof setTimeout> | undefined;
  let lastSentAt = 0;

  function setTyping(typing: boolean): void {
    clearTimeout(timer);
    isTyping.value = typing;
    if (typing) timer = setTimeout(() => (isTyping.value = false), DISPLAY_MS);
  }

  function notifyTyping(): void {
    if (Date.now() - lastSentAt < TYPING_THROTTLE_MS) return;
    lastSentAt = Date.now();
    sendSignal("typing", { recipientId: id });
  }

  useSignals(({ event, data }) => event === "typing" && data.userId === id && setTyping(true));
  usePushes(({ data }) => data.metadata?.senderId === id && setTyping(false));
  onScopeDispose(() => clearTimeout(timer));
  return { isTyping, notifyTyping };
}
