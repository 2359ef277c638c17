/** Optimistic editing and deletion of chat messages, allowed for 15 minutes after sending. */
import { useMutation, useQueryCache, type UseInfiniteQueryData } from "@pinia/colada";
import { onScopeDispose, ref, type Ref } from "vue";
import { body, chat } from "@/api/client";
import type { components } from "@/api/types/chat";
import { messagesKey, type Message } from "@/chat/queries";
import { serverNow } from "@/kit/clock";
import { t } from "@/kit/language";
import { parseUtc } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { userId } from "@/users/session";

type Pages = UseInfiniteQueryData<components["schemas"]["MessagePage"], number>;

const EDIT_WINDOW_MS = 15 * 60_000;
const PATH = "/users/{user_id}/conversations/{conversation_id}/messages/{message_id}";

/** Returns a ref that is true until the message's edit window closes. */
export function useIsEditable(message: Message): Ref<boolean> {
  const remainingMs = parseUtc(message.createdAt).getTime() + EDIT_WINDOW_MS - serverNow();
  const isEditable = ref(remainingMs > 0);
  const timer = remainingMs > 0 && setTimeout(() => (isEditable.value = false), remainingMs);
  onScopeDispose(() => timer && clearTimeout(timer));
  return isEditable;
}

/** Returns a mutation that edits a message, or deletes the message if `content` is empty. */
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
      const previous = cache.getQueryData<Pages>(key);
      const change = (item: Message) => (content ? [{ ...item, content }] : []);
      const pages = previous?.pages.map((page) => ({
        ...page,
        items: page.items.flatMap((item) => (item.id === message.id ? change(item) : [item])),
      }));
      if (previous && pages) cache.setQueryData(key, { ...previous, pages });
      return { previous, optimistic: cache.getQueryData<Pages>(key) };
    },
    onError: (_error, { message }, { previous, optimistic }) => {
      // Roll back explicitly, because a refetch cannot restore the message while offline.
      const key = messagesKey(message.conversationId);
      if (previous && cache.getQueryData(key) === optimistic) cache.setQueryData(key, previous);
      showToast(t("problem.notSaved"), "bad");
    },
    onSettled: () => cache.invalidateQueries({ key: ["chat"] }).catch(() => undefined),
  });
}
