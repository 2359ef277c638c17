/** Changing what one wrote, and taking it back: shown at once, for a quarter of an hour. */
import { useMutation, useQueryCache, type UseInfiniteQueryData } from "@pinia/colada";
import { onScopeDispose, ref, type Ref } from "vue";
import { body, chat } from "@/api/client";
import type { components } from "@/api/types/chat";
import { messagesKey, type Message } from "@/chat/queries";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { instant } from "@/kit/time";
import { userId } from "@/users/session";

type Pages = UseInfiniteQueryData<components["schemas"]["MessagePage"], number>;

const CHANGEABLE_MS = 15 * 60_000;
const PATH = "/users/{user_id}/conversations/{conversation_id}/messages/{message_id}";

/** Whether a message may still be changed, for as long as the component is there. */
export function useChangeable(message: Message): Ref<boolean> {
  const left = instant(message.createdAt).getTime() + CHANGEABLE_MS - Date.now();
  const isChangeable = ref(left > 0);
  const timer = left > 0 && setTimeout(() => (isChangeable.value = false), left);
  onScopeDispose(() => timer && clearTimeout(timer));
  return isChangeable;
}

/** Gives a message other words; without any, takes it back. */
export function useMessageChange() {
  const cache = useQueryCache();
  return useMutation({
    mutation: async ({ message, content }: { message: Message; content: string }) => {
      const { id, conversationId } = message;
      const path = { user_id: userId.value, conversation_id: conversationId, message_id: id };
      const params = { path };
      if (content) await body(chat.PUT(PATH, { params, body: { content } }));
      else await body(chat.DELETE(PATH, { params }));
    },
    onMutate: ({ message, content }) => {
      const key = messagesKey(message.conversationId);
      const before = cache.getQueryData<Pages>(key);
      const change = (one: Message) => (content ? [{ ...one, content }] : []);
      const pages = before?.pages.map((page) => ({
        ...page,
        items: page.items.flatMap((one) => (one.id === message.id ? change(one) : [one])),
      }));
      if (before && pages) cache.setQueryData(key, { ...before, pages });
      return { before, shown: cache.getQueryData<Pages>(key) };
    },
    onError: (_error, { message }, { before, shown }) => {
      // Without a connection, asking again would not bring back what the other side still reads.
      const key = messagesKey(message.conversationId);
      if (before && cache.getQueryData(key) === shown) cache.setQueryData(key, before);
      tell(t("problem.notSaved"), "bad");
    },
    onSettled: () => cache.invalidateQueries({ key: ["chat"] }).catch(() => undefined),
  });
}
