/** The queue of outgoing chat messages, which are shown immediately, sent in order and retried. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, shallowRef } from "vue";
import { body, chat } from "@/api/client";
import { ApiError } from "@/api/errors";
import { enqueue } from "@/api/queue";
import type { Message } from "@/chat/queries";
import type { OutgoingMessage } from "@/chat/thread";
import { serverNow } from "@/kit/clock";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { onSignOut, userId } from "@/users/session";

/** The text of a picture-only message. The API rejects empty content. */
export const PICTURE_ONLY_TEXT = "📷";
const PERMANENT_ERROR_STATUSES = [400, 404, 409, 413];
const RETRY_DELAYS_MS = [1_000, 2_000, 4_000, 8_000];

const outgoing = shallowRef<OutgoingMessage[]>([]);
/** The IDs of conversations started since the page loaded, keyed by partner ID. */
const newConversationIds = new Map<string, string>();

onSignOut(() => {
  outgoing.value = [];
  newConversationIds.clear();
});

// Warn before unloading, because unsent messages exist only in memory.
window.addEventListener("beforeunload", (event) => {
  const isUnsent = ({ id, problem }: OutgoingMessage) => !id && (!problem || problem === "lost");
  if (outgoing.value.some(isUnsent)) event.preventDefault();
});

/** Returns whether a message is still queued. Discarding it or signing out removes it. */
function isQueued({ key }: OutgoingMessage): boolean {
  return outgoing.value.some((message) => message.key === key);
}

function updateMessage(key: string, change: Partial<OutgoingMessage>): void {
  outgoing.value = outgoing.value.map((message) =>
    message.key === key ? { ...message, ...change } : message,
  );
}

async function postMessage(message: OutgoingMessage) {
  const header = { "Idempotency-Key": message.key };
  const text = { content: message.content, eventId: message.eventId };
  const user = { user_id: userId.value };
  const conversationId = message.conversationId || newConversationIds.get(message.partnerId);
  if (conversationId) {
    const path = { ...user, conversation_id: conversationId };
    return body(
      chat.POST("/users/{user_id}/conversations/{conversation_id}/messages", {
        params: { path, header },
        body: text,
      }),
    );
  }
  return body(
    chat.POST("/users/{user_id}/conversations", {
      params: { path: user, header },
      body: { ...text, recipientId: message.partnerId },
    }),
  );
}

async function deliver(message: OutgoingMessage): Promise<void> {
  if (!isQueued(message)) return;
  const { id, conversationId } = await postMessage(message);
  if (!isQueued(message)) return;
  newConversationIds.set(message.partnerId, conversationId);
  if (message.picture) {
    updateMessage(message.key, { isTextStored: true });
    const form = new FormData();
    form.set("picture", message.picture);
    const path = { user_id: userId.value, conversation_id: conversationId, message_id: id };
    await body(
      chat.PUT("/users/{user_id}/conversations/{conversation_id}/messages/{message_id}/picture", {
        params: { path },
        body: { picture: "" },
        bodySerializer: () => form,
      }),
    ).catch((error: unknown) => {
      // An earlier attempt stored the picture, but its response was lost.
      if (error instanceof ApiError && error.code === "picture-exists") return;
      if (!(error instanceof ApiError && PERMANENT_ERROR_STATUSES.includes(error.status)))
        throw error;
      // The text was delivered. Marking the message as failed would make the user send it twice.
      updateMessage(message.key, { picture: undefined });
      showToast(t("chat.invalidImage"), "bad");
    });
  }
  updateMessage(message.key, { id });
}

/** Delivers a message, retrying during short outages. The idempotency key prevents duplicates. */
async function deliverWithRetries(message: OutgoingMessage): Promise<void> {
  for (const delay of RETRY_DELAYS_MS) {
    try {
      return await deliver(message);
    } catch (error) {
      const isUnavailable = error instanceof ApiError && (error.status === 0 || error.status > 500);
      if (!isUnavailable || !navigator.onLine) throw error;
      await new Promise((resolve) => setTimeout(resolve, delay));
    }
  }
  return deliver(message);
}

function blocksQueue({ problem, isTextStored }: OutgoingMessage): boolean {
  return problem === "lost" && !isTextStored;
}

/**
 * Sends a message and records any error. A message never overtakes an earlier one awaiting retry.
 */
async function dispatch(message: OutgoingMessage): Promise<void> {
  const first = outgoing.value.find(
    (other) =>
      other.key === message.key || (other.partnerId === message.partnerId && blocksQueue(other)),
  );
  if (first?.key !== message.key) return updateMessage(message.key, { problem: "lost" });
  await deliverWithRetries(message).catch((error: unknown) => {
    const status = error instanceof ApiError ? error.status : 0;
    updateMessage(message.key, {
      problem:
        status === 403 ? "closed" : PERMANENT_ERROR_STATUSES.includes(status) ? "refused" : "lost",
    });
    const code = error instanceof ApiError ? error.code : "";
    if (code === "unanswered") showToast(t("chat.waitForReply"), "bad");
    if (["message-rate", "conversation-rate"].includes(code)) showToast(t("chat.slowDown"), "bad");
  });
}

/** Returns the pending messages to a partner, with functions to send, retry and discard them. */
export function useOutgoing(partnerId: string) {
  const cache = useQueryCache();
  const { mutate } = useMutation({
    mutation: (message: OutgoingMessage) => enqueue("chat", () => dispatch(message)),
    onSettled: () => cache.invalidateQueries({ key: ["chat"] }).catch(() => undefined),
  });
  const pending = computed(() =>
    outgoing.value.filter((message) => message.partnerId === partnerId),
  );
  const isClosed = computed(() => pending.value.some((message) => message.problem === "closed"));

  function send(message: Omit<OutgoingMessage, "key" | "partnerId" | "createdAt">): void {
    const sent = {
      ...message,
      partnerId,
      key: crypto.randomUUID(),
      createdAt: new Date(serverNow()).toISOString(),
    };
    pending.value.filter(blocksQueue).forEach(resend);
    outgoing.value = [...outgoing.value, sent];
    mutate(sent);
  }

  /** Resends all messages that failed with a retryable error, in their original order. */
  function retry(): void {
    pending.value.filter(({ problem }) => problem === "lost").forEach(resend);
  }

  function resend(message: OutgoingMessage): void {
    updateMessage(message.key, { problem: undefined });
    mutate(message);
  }

  function discard({ key }: OutgoingMessage): void {
    outgoing.value = outgoing.value.filter((message) => message.key !== key);
  }

  /** Dequeues delivered messages, so that they do not reappear as pending after being deleted. */
  function removeDelivered(received: Message[]): void {
    for (const { id, number } of received) {
      const index = outgoing.value.findIndex((message) => message.id === id);
      if (index < 0) continue;
      // Prevent a later pending message with the same text from matching this delivered message.
      const later = outgoing.value
        .slice(index + 1)
        .filter((message) => message.partnerId === partnerId);
      for (const { key, after } of later) updateMessage(key, { after: Math.max(after, number) });
      outgoing.value = outgoing.value.filter((message) => message.id !== id);
    }
  }

  window.addEventListener("online", retry);
  onScopeDispose(() => window.removeEventListener("online", retry));

  return { outgoing: pending, isClosed, send, retry, discard, removeDelivered };
}
