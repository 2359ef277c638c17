/** Messages on their way: shown at once, one after the other, and again where that failed. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { computed, onScopeDispose, shallowRef } from "vue";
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

const outgoing = shallowRef<Outgoing[]>([]);
/** Conversations that began on this page, by partner. */
const begun = new Map<string, string>();

onSignOut(() => {
  outgoing.value = [];
  begun.clear();
});

// They are in memory only.
window.addEventListener("beforeunload", (event) => {
  const isUnsent = ({ id, problem }: Outgoing) => !id && (!problem || problem === "lost");
  if (outgoing.value.some(isUnsent)) event.preventDefault();
});

/** Tells whether a message is still to be sent: not discarded, and its writer not signed out. */
function isWanted({ key }: Outgoing): boolean {
  return outgoing.value.some((one) => one.key === key);
}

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
  if (!isWanted(one)) return;
  const { id, conversationId } = await store(one);
  if (!isWanted(one)) return;
  begun.set(one.partnerId, conversationId);
  if (one.picture) {
    note(one.key, { isPlaced: true });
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
    }
  }
  return deliver(one);
}

function isInTheWay({ problem, isPlaced }: Outgoing): boolean {
  return problem === "lost" && !isPlaced;
}

/** Sends a message, or notes why not; it does not overtake one that has to be sent again. */
async function dispatch(one: Outgoing): Promise<void> {
  const first = outgoing.value.find(
    (other) => other.key === one.key || (other.partnerId === one.partnerId && isInTheWay(other)),
  );
  if (first?.key !== one.key) return note(one.key, { problem: "lost" });
  await persist(one).catch((error: unknown) => {
    const status = error instanceof Failure ? error.status : 0;
    note(one.key, {
      problem: status === 403 ? "closed" : REFUSALS.includes(status) ? "refused" : "lost",
    });
    const code = error instanceof Failure ? error.code : "";
    if (code === "unanswered") tell(t("chat.waitForReply"), "bad");
    if (["message-rate", "conversation-rate"].includes(code)) tell(t("chat.slowDown"), "bad");
  });
}

/** What is on its way to somebody, and sending more. */
export function useOutgoing(partnerId: string) {
  const cache = useQueryCache();
  const { mutate } = useMutation({
    mutation: (one: Outgoing) => queued("chat", () => dispatch(one)),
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
    mine.value.filter(isInTheWay).forEach(resend);
    outgoing.value = [...outgoing.value, sent];
    mutate(sent);
  }

  /** Sends all that was lost again, in the order in which it was written. */
  function retry(): void {
    mine.value.filter(({ problem }) => problem === "lost").forEach(resend);
  }

  function resend(one: Outgoing): void {
    note(one.key, { problem: undefined });
    mutate(one);
  }

  function discard({ key }: Outgoing): void {
    outgoing.value = outgoing.value.filter((one) => one.key !== key);
  }

  /** Forgets what was received: should it be taken back, it is not on its way again. */
  function forget(received: Message[]): void {
    for (const { id, number } of received) {
      const at = outgoing.value.findIndex((one) => one.id === id);
      if (at < 0) continue;
      // Or a later one with the same words would be taken for this one.
      const later = outgoing.value.slice(at + 1).filter((one) => one.partnerId === partnerId);
      for (const { key, after } of later) note(key, { after: Math.max(after, number) });
      outgoing.value = outgoing.value.filter((one) => one.id !== id);
    }
  }

  window.addEventListener("online", retry);
  onScopeDispose(() => window.removeEventListener("online", retry));

  return { outgoing: mine, isClosed, send, retry, discard, forget };
}
