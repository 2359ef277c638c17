/** Queries for conversations and messages. */
import { useInfiniteQuery, useQuery, useQueryCache } from "@pinia/colada";
import { body, chat } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/chat";
import { useDocumentVisible } from "@/kit/media";
import { userId } from "@/users/session";

export type Conversation = components["schemas"]["ConversationView"];
export type Message = components["schemas"]["MessageView"];
export type Party = components["schemas"]["PartyView"];

const CONVERSATIONS_PER_PAGE = 20;
const MESSAGES_PER_PAGE = 50;

/** Returns the participant of a conversation who is not the signed-in user. */
export function partnerOf({ organization, member }: Pick<Conversation, "organization" | "member">) {
  return organization.id === userId.value ? member : organization;
}

/**
 * Queries the user's conversations. A non-empty name filters them and adds suggested recipients.
 */
export function useConversations(name: () => string) {
  return useInfiniteQuery({
    key: () => ["chat", "conversations", userId.value, name()],
    query: ({ pageParam: offset, signal, entry }) => {
      // Read the name from the query key, because the input can change during a multi-page refetch.
      const searchText = String(entry.key.at(-1));
      const path = { user_id: userId.value };
      const query = { limit: CONVERSATIONS_PER_PAGE, offset };
      return searchText
        ? body(
            chat.GET("/users/{user_id}/conversations/search", {
              params: { path, query: { ...query, name: searchText } },
              signal,
            }),
          )
        : body(chat.GET("/users/{user_id}/conversations", { params: { path, query }, signal }));
    },
    initialPageParam: 0,
    getNextPageParam: (page) =>
      // Suggested recipients have no ID. They appear only on the first page and are not paginated.
      page.hasMore && page.items.every((conversation) => conversation.id)
        ? page.offset + page.items.length
        : null,
    enabled: () => userId.value !== "",
  });
}

const conversationKey = (id: string) => ["chat", "conversation", id];

/** Queries a conversation. The query is disabled while the ID is empty. */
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

/** Queries the ID of the conversation with a partner. The ID is empty if none exists yet. */
export function useConversationWith(partnerId: () => string) {
  const cache = useQueryCache();
  return useQuery({
    key: () => ["chat", "with", userId.value, partnerId()],
    query: async () => {
      const path = { organization_id: partnerId(), user_id: userId.value };
      try {
        const response = await body(
          chat.GET("/conversations/{organization_id}/{user_id}", { params: { path } }),
        );
        const { id, organization, member } = response;
        const conversation: Conversation = {
          id,
          organization,
          member,
          lastMessage: null,
          unreadCount: 0,
        };
        cache.setQueryData(conversationKey(id), conversation);
        return id;
      } catch (error) {
        if (error instanceof ApiError && error.status === 404) return "";
        throw error;
      }
    },
    enabled: () => Boolean(userId.value && partnerId()),
  });
}

export const messagesKey = (conversationId: string) => ["chat", "messages", conversationId];

/** Queries messages, newest first. Fetching marks them as read, so hidden tabs do not fetch. */
export function useMessages(conversationId: () => string) {
  const isVisible = useDocumentVisible();
  return useInfiniteQuery({
    key: () => messagesKey(conversationId()),
    query: ({ pageParam, signal }) => {
      const path = { user_id: userId.value, conversation_id: conversationId() };
      const query = { limit: MESSAGES_PER_PAGE, before: pageParam || undefined };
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
    // Do not cache, or reopening the conversation would show read messages as unread.
    gcTime: 0,
  });
}
