/** Reading conversations and their messages. */
import { useInfiniteQuery, useQuery, useQueryCache } from "@pinia/colada";
import { useDocumentVisible } from "@/kit/media";
import { body, chat } from "@/api/client";
import { Failure } from "@/api/failure";
import type { components } from "@/api/types/chat";
import { userId } from "@/users/session";

export type Conversation = components["schemas"]["ConversationView"];
export type Message = components["schemas"]["MessageView"];
export type Party = components["schemas"]["PartyView"];

const CONVERSATIONS = 20;
const MESSAGES = 50;

/** Returns whom somebody writes with in a conversation. */
export function partnerOf({ organization, member }: Pick<Conversation, "organization" | "member">) {
  return organization.id === userId.value ? member : organization;
}

/** The conversations with people of a name, and after them whom one could write to; all for none. */
export function useConversations(name: () => string) {
  return useInfiniteQuery({
    key: () => ["chat", "conversations", userId.value, name()],
    query: ({ pageParam: offset, signal, entry }) => {
      // By the key: a refetch of several pages may outlast what is asked for.
      const sought = String(entry.key.at(-1));
      const path = { user_id: userId.value };
      const query = { limit: CONVERSATIONS, offset };
      return sought
        ? body(
            chat.GET("/users/{user_id}/conversations/search", {
              params: { path, query: { ...query, name: sought } },
              signal,
            }),
          )
        : body(chat.GET("/users/{user_id}/conversations", { params: { path, query }, signal }));
    },
    initialPageParam: 0,
    getNextPageParam: (page) =>
      // Suggestions are on the first page only, and count for no offset.
      page.hasMore && page.items.every((one) => one.id) ? page.offset + page.items.length : null,
    enabled: () => userId.value !== "",
  });
}

const conversationKey = (id: string) => ["chat", "conversation", id];

/** One conversation, by an id that may change or be empty. */
export function useConversation(id: () => string) {
  return useQuery({
    key: () => conversationKey(id()),
    query: () => {
      const path = { user_id: userId.value, conversation_id: id() };
      return body(
        chat.GET("/users/{user_id}/conversations/{conversation_id}", { params: { path } }),
      );
    },
    enabled: () => Boolean(userId.value && id()),
  });
}

/** The id of the conversation with somebody, empty where there is none yet. */
export function useConversationWith(partnerId: () => string) {
  const cache = useQueryCache();
  return useQuery({
    key: () => ["chat", "with", userId.value, partnerId()],
    query: async () => {
      const path = { organization_id: partnerId(), user_id: userId.value };
      try {
        const found = await body(
          chat.GET("/conversations/{organization_id}/{user_id}", { params: { path } }),
        );
        const { id, organization, member } = found;
        const known: Conversation = { id, organization, member, lastMessage: null, unreadCount: 0 };
        cache.setQueryData(conversationKey(id), known);
        return id;
      } catch (error) {
        if (error instanceof Failure && error.status === 404) return "";
        throw error;
      }
    },
    enabled: () => Boolean(userId.value && partnerId()),
  });
}

export const messagesKey = (conversationId: string) => ["chat", "messages", conversationId];

/** The messages of a conversation, newest first; they are read by that, so only while one looks. */
export function useMessages(conversationId: () => string) {
  const isVisible = useDocumentVisible();
  return useInfiniteQuery({
    key: () => messagesKey(conversationId()),
    query: ({ pageParam, signal }) => {
      const path = { user_id: userId.value, conversation_id: conversationId() };
      const query = { limit: MESSAGES, before: pageParam || undefined };
      return body(
        chat.GET("/users/{user_id}/conversations/{conversation_id}/messages", {
          params: { path, query },
          signal,
        }),
      );
    },
    initialPageParam: 0,
    getNextPageParam: (page) => (page.hasMore ? (page.items.at(-1)?.number ?? null) : null),
    enabled: () => Boolean(userId.value && conversationId()) && isVisible.value,
    // What is unread is so in the first answer only: an older one would say it again.
    gcTime: 0,
  });
}
