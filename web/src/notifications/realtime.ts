/**
 * The signed-in user's Socket.IO connection.
 *
 * A "push" has a sequence number and is delivered once, in order. After a reconnect, including one
 * caused by token expiry, the client sends its last number and receives the pushes it missed.
 *
 * A "signal" (typing, presence or resync) has no number and is never replayed.
 */
import type { Socket } from "socket.io-client";
import { onScopeDispose, shallowRef, watch } from "vue";
import { openTabChannel } from "@/kit/tabs";
import { resumeWebPush } from "@/notifications/webPush";
import { accessToken, userId } from "@/users/session";

export interface Push {
  event: string;
  data: { type?: string; metadata?: Record<string, unknown>; number?: number; userId?: string };
}

/** Returns whether a pushed notification may change the user's tickets or waiting lists. */
export function affectsTickets({ data }: Push): boolean {
  const types = [
    "event-changed",
    "event-cancelled",
    "order-confirmed",
    "order-refunded",
    "ticket-reissued",
    "refund-failed",
    "payment-failed",
    "payment-disputed",
    "waiting-list-offer",
    "waiting-list-updated",
    "resale-updated",
    "ticket-received",
    "received-ticket-reissued",
    "received-ticket-revoked",
    "transfer-accepted",
    "transfer-expired",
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
const TIMEOUT_MS = 10_000;
const pushListeners = new Set<(push: Push) => unknown>();
const signalListeners = new Set<(signal: Push) => unknown>();
const subscriptions = new Set<{ id: string }>();
const tabs = openTabChannel("reading");
const socket = shallowRef<Socket>();
let cursor = 0;

/** Registers a listener for pushed notifications and messages until the component unmounts. */
export function usePushes(listener: (push: Push) => unknown): void {
  pushListeners.add(listener);
  onScopeDispose(() => pushListeners.delete(listener));
}

/** Registers a listener for signals until the component unmounts. */
export function useSignals(listener: (signal: Push) => unknown): void {
  signalListeners.add(listener);
  onScopeDispose(() => signalListeners.delete(listener));
}

/** Subscribes to a user's online and offline signals until the component unmounts. */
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

/**
 * Sends a transient signal, such as typing. The signal is dropped if the socket is disconnected.
 */
export function sendSignal(event: string, data: object): void {
  socket.value?.volatile.emit(event, data);
}

/** Makes other tabs refresh their unread counts after items were read in this tab. */
export function broadcastRead(event: "message" | "notification"): void {
  tabs.postMessage(event);
}

tabs.onmessage = ({ data: event }) => {
  for (const listener of pushListeners) listener({ event, data: {} });
};

function dispatch(event: string, data: Push["data"]): void {
  const { number } = data;
  if (number === undefined) {
    for (const listener of signalListeners) listener({ event, data });
  } else if (number > cursor) {
    cursor = number;
    for (const listener of pushListeners) listener({ event, data });
  }
}

async function connect(id: string): Promise<void> {
  const { io } = await import("socket.io-client");
  if (id !== userId.value) return;
  let requestedCursor = 0;
  const client = io({
    path: PATH,
    transports: ["websocket", "polling"],
    tryAllTransports: true,
    reconnectionDelay: RETRY_MS,
    reconnectionDelayMax: MAX_RETRY_MS,
    auth: (authenticate) => {
      const engine = client.io.engine;
      accessToken().then(
        (token) => {
          // A newer connection authenticates itself. A second handshake would close it permanently.
          if (engine !== client.io.engine) return;
          requestedCursor = cursor;
          authenticate({ token, cursor: cursor || Number.MAX_SAFE_INTEGER, presence: [] });
        },
        // Close the transport to trigger a reconnect. An idle, unauthenticated one is never
        // retried.
        () => engine.close(),
      );
    },
  });
  client.on("registered", () => subscriptions.size && subscribe());
  client.on("resumed", (position: Position) => {
    // The server lost data and will reuse sequence numbers, so reset the cursor.
    if (position.number < requestedCursor) cursor = 0;
    void resume(client, position);
  });
  client.on("connect_error", () => {
    if (client.active) return;
    setTimeout(() => socket.value === client && client.connect(), MAX_RETRY_MS);
  });
  client.onAny((event: string, data: Push["data"]) => event === "resumed" || dispatch(event, data));
  socket.value = client;
}

/** Requests the remaining missed pushes, one batch at a time. */
async function resume(client: Socket, position: Position): Promise<void> {
  const isFirst = !cursor;
  try {
    while (position.hasMore) {
      const ack = client.timeout(TIMEOUT_MS).emitWithAck("resume", { cursor: position.number });
      position = (await ack) as Position;
      if (!("number" in position)) throw new Error("invalid resume acknowledgement");
    }
  } catch {
    if (client.connected) client.io.engine.close();
    return;
  }
  if (socket.value !== client) return;
  cursor = Math.max(cursor, position.number);
  // Refetch after the first connection, because pushes sent since the page loaded are not replayed.
  if (isFirst)
    for (const listener of pushListeners)
      ["message", "notification"].forEach((event) => listener({ event, data: {} }));
}

watch(
  userId,
  (id) => {
    socket.value?.disconnect();
    socket.value = undefined;
    cursor = 0;
    if (!id) return;
    void connect(id);
    // Web Push is optional, so ignore failures.
    void resumeWebPush().catch(() => undefined);
  },
  { immediate: true },
);
