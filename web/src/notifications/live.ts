/**
 * What the services push to whoever is signed in, in order and once.
 *
 * Each push has a number. A connection that is lost comes back by itself, says the last one, and is
 * told the rest first; so does one that ends with its token. Signals have none: who typed or came
 * online while nobody listened is no news any more.
 */
import type { Socket } from "socket.io-client";
import { onScopeDispose, shallowRef, watch } from "vue";
import { resumePushes } from "@/notifications/devices";
import { accessToken, userId } from "@/users/session";

export interface Push {
  event: string;
  data: { type?: string; metadata?: Record<string, unknown>; number?: number; userId?: string };
}

/** Tells whether a push changes what somebody's tickets say. */
export function changesTickets({ data }: Push): boolean {
  const types = [
    "event-changed",
    "event-cancelled",
    "order-confirmed",
    "order-refunded",
    "refund-failed",
    "payment-failed",
    "payment-disputed",
  ];
  return types.includes(data.type ?? "");
}

interface Position {
  number: number;
  hasMore: boolean;
}

const PATH = "/api/notifications/socket.io/";
const RETRY_MS = 500;
const MAX_RETRY_MS = 8_000;
const ANSWER_MS = 10_000;
const heard = new Set<(push: Push) => unknown>();
const signalled = new Set<(signal: Push) => unknown>();
const subscriptions = new Set<{ id: string }>();
const tabs = new BroadcastChannel("reading");
const socket = shallowRef<Socket>();
let cursor = 0;

/** Calls something with every push for as long as the component is there. */
export function usePushes(call: (push: Push) => unknown): void {
  heard.add(call);
  onScopeDispose(() => heard.delete(call));
}

/** Calls something with every signal for as long as the component is there. */
export function useSignals(call: (signal: Push) => unknown): void {
  signalled.add(call);
  onScopeDispose(() => signalled.delete(call));
}

/** Has signals tell when somebody comes and goes, for as long as the component is there. */
export function usePresenceSubscription(id: string): void {
  const subscription = { id };
  subscriptions.add(subscription);
  subscribe();
  onScopeDispose(() => {
    subscriptions.delete(subscription);
    subscribe();
  });
}

function subscribe(): void {
  const presence = [...subscriptions].map(({ id }) => id);
  if (socket.value?.connected) socket.value.emit("subscribe", { presence });
}

/** Tells the services something that nobody needs to know later. */
export function signal(event: string, data: object): void {
  socket.value?.volatile.emit(event, data);
}

/** Has other tabs count anew what is unread, as after a push: it was read here. */
export function tellTabs(event: "message" | "news"): void {
  tabs.postMessage(event);
}

tabs.onmessage = ({ data: event }) => {
  for (const call of heard) call({ event, data: {} });
};

function hear(event: string, data: Push["data"]): void {
  const { number } = data;
  if (number === undefined) {
    for (const call of signalled) call({ event, data });
  } else if (number > cursor) {
    cursor = number;
    for (const call of heard) call({ event, data });
  }
}

async function connect(id: string): Promise<void> {
  const { io } = await import("socket.io-client");
  if (id !== userId.value) return;
  let asked = 0;
  const opened = io({
    path: PATH,
    transports: ["websocket", "polling"],
    tryAllTransports: true,
    reconnectionDelay: RETRY_MS,
    reconnectionDelayMax: MAX_RETRY_MS,
    auth: (tell) => {
      const line = opened.io.engine;
      accessToken().then(
        (token) => {
          // The next line asks for itself; a second greeting on it would end the socket for good.
          if (line !== opened.io.engine) return;
          asked = cursor;
          tell({ token, cursor: cursor || Number.MAX_SAFE_INTEGER, presence: [] });
        },
        // A line that is closed is tried again, one on which nothing is said is not.
        () => line.close(),
      );
    },
  });
  opened.on("registered", () => subscriptions.size && subscribe());
  opened.on("resumed", (position: Position) => {
    // A backup was restored: numbers that were heard already will be given again.
    if (position.number < asked) cursor = 0;
    void resume(opened, position);
  });
  opened.on("connect_error", () => {
    if (opened.active) return;
    setTimeout(() => socket.value === opened && opened.connect(), MAX_RETRY_MS);
  });
  opened.onAny((event: string, data: Push["data"]) => event === "resumed" || hear(event, data));
  socket.value = opened;
}

/** Asks for the rest of what was missed, part by part. */
async function resume(opened: Socket, position: Position): Promise<void> {
  const isFirst = !cursor;
  try {
    while (position.hasMore) {
      const answer = opened.timeout(ANSWER_MS).emitWithAck("resume", { cursor: position.number });
      position = (await answer) as Position;
      if (!("number" in position)) throw new Error("no answer");
    }
  } catch {
    if (opened.connected) opened.io.engine.close();
    return;
  }
  if (socket.value !== opened) return;
  cursor = Math.max(cursor, position.number);
  // What came after the page had read its lists and before this has a number that nobody knows.
  if (isFirst)
    for (const call of heard) ["message", "news"].forEach((event) => call({ event, data: {} }));
}

watch(
  userId,
  (id) => {
    socket.value?.disconnect();
    socket.value = undefined;
    cursor = 0;
    if (!id) return;
    void connect(id);
    // Whoever sees no pushes loses nothing else by it.
    void resumePushes().catch(() => undefined);
  },
  { immediate: true },
);
