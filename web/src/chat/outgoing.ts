/** Messages on their way: shown at once, one after the other, and again where that failed. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, reactive, shallowRef } from "vue";
import { body, chat } from "@/api/client";
import { Failure } from "@/api/failure";
import { queued } from "@/api/queue";
import type { Message } from "@/chat/queries";
import type { Outgoing } from "@/chat/thread";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { onSignOut, userId } from "@/users/session";

/** What a message with nothing but a picture says: services want words. */
export const WORDLESS = "📷";
const REFUSALS = [400, 404, 409, 413];
const PAUSES_MS = [1_000, 2_000, 4_000, 8_000];

/** What was typed and not sent, by whom it is for. */
export const drafts = reactive(new Map<string, string>());
const outgoing = shallowRef<Outgoing[]>([]);
/** Conversations that began on this page, by partner. */
const begun = new Map<string, string>();

onSignOut(() => {
  outgoing.value = [];
  drafts.clear();
  begun.clear();
});

// They are in memory only.
window.addEventListener("beforeunload", (event) => {
  if (outgoing.value.some(({ problem }) => problem === "lost")) event.preventDefault();
});

function note(key: string, change: Partial<Outgoing>): void {
  outgoing.value = outgoing.value.map((one) => (one.key === key ? { ...one, ...change } : one));
}

async function store(one: Outgoing) {
  const header = { "Idempotency-Key": one.key };
  const text = { content: one.content, eventId: one.eventId };
  const user = { user_id: userId.value };
  const conversationId = one.conversationId || begun.get(one.partnerId);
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
      body: { ...text, recipientId: one.partnerId },
    }),
  );
}

async function deliver(one: Outgoing): Promise<void> {
  const { id, conversationId } = await store(one);
  begun.set(one.partnerId, conversationId);
  if (one.picture) {
    const form = new FormData();
    form.set("picture", one.picture);
    const path = { user_id: userId.value, conversation_id: conversationId, message_id: id };
    await body(
      chat.PUT("/users/{user_id}/conversations/{conversation_id}/messages/{message_id}/picture", {
        params: { path },
        body: { picture: "" },
        bodySerializer: () => form,
      }),
    ).catch((error: unknown) => {
      if (!(error instanceof Failure && REFUSALS.includes(error.status))) throw error;
      // The other has the words already: shown as not sent, they would be written twice.
      note(one.key, { picture: undefined });
      tell(t("chat.noPicture"), "bad");
    });
  }
  note(one.key, { id });
}

/** Delivers a message, again while the service is away for a moment: by its key it is stored once. */
async function persist(one: Outgoing): Promise<void> {
  for (const pause of PAUSES_MS) {
    try {
      return await deliver(one);
    } catch (error) {
      const isAway = error instanceof Failure && (error.status === 0 || error.status > 500);
      if (!isAway || !navigator.onLine) throw error;
      await new Promise((resolve) => setTimeout(resolve, pause));
      // Whoever signed out meanwhile sends nothing more.
      if (!outgoing.value.some(({ key }) => key === one.key)) return;
    }
  }
  return deliver(one);
}

/** What is on its way to somebody, and sending more. */
export function useOutgoing(partnerId: string) {
  const cache = useQueryCache();
  const { mutate } = useMutation({
    mutation: (one: Outgoing) => queued("chat", () => persist(one)),
    onError: (error, { key }) => {
      const status = error instanceof Failure ? error.status : 0;
      note(key, {
        problem: status === 403 ? "closed" : REFUSALS.includes(status) ? "refused" : "lost",
      });
    },
    onSettled: () => cache.invalidateQueries({ key: ["chat"] }).catch(() => undefined),
  });
  const mine = computed(() => outgoing.value.filter((one) => one.partnerId === partnerId));
  const isClosed = computed(() => mine.value.some((one) => one.problem === "closed"));

  function send(one: Omit<Outgoing, "key" | "partnerId" | "createdAt">): void {
    const sent = {
      ...one,
      partnerId,
      key: crypto.randomUUID(),
      createdAt: new Date().toISOString(),
    };
    outgoing.value = [...outgoing.value, sent];
    mutate(sent);
  }

  function retry(one: Outgoing): void {
    note(one.key, { problem: undefined });
    mutate(one);
  }

  function discard({ key }: Outgoing): void {
    outgoing.value = outgoing.value.filter((one) => one.key !== key);
  }

  /** Forgets what was received: should it be taken back, it is not on its way again. */
  function forget(received: Message[]): void {
    const ids = new Set(received.map(({ id }) => id));
    if (mine.value.some(({ id }) => id && ids.has(id))) {
      outgoing.value = outgoing.value.filter(({ id }) => !id || !ids.has(id));
    }
  }

  const retryAll = () => mine.value.filter((one) => one.problem === "lost").forEach(retry);
  window.addEventListener("online", retryAll);
  onScopeDispose(() => window.removeEventListener("online", retryAll));

  return { outgoing: mine, isClosed, send, retry, discard, forget };
}
