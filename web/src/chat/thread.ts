/** Combines stored and pending chat messages for display. */
import type { Message } from "@/chat/queries";
import { localDate } from "@/chat/timestamps";
import { parseUtc } from "@/kit/time";

/** A message that is being sent. `key` is its idempotency key and is reused for retries. */
export interface OutgoingMessage {
  key: string;
  partnerId: string;
  conversationId: string;
  content: string;
  eventId?: string;
  picture?: File;
  createdAt: string;
  /** The number of the conversation's newest message at the time this message was written. */
  after: number;
  /** Whether the server has stored the text. The picture may not be uploaded yet. */
  isTextStored?: boolean;
  /** The ID assigned by the server, set once delivery is complete. */
  id?: string;
  /**
   * Why sending failed. `lost` can be retried, while `refused` and `closed` (403) are permanent.
   */
  problem?: "lost" | "refused" | "closed";
}

/** An entry in a conversation: either a stored message or a pending one. */
export type Line =
  | { key: string; createdAt: string; message: Message; outgoing?: undefined }
  | { key: string; createdAt: string; outgoing: OutgoingMessage; message?: undefined };

export interface DayGroup {
  /** The date in the user's time zone, such as `2026-10-23`. */
  day: string;
  lines: Line[];
}

/**
 * Merges stored and pending messages without duplicates.
 *
 * A refetch can return a message before its send request completes, so messages without an ID are
 * matched by sender and text. A message stays pending until its picture is uploaded.
 *
 * @param received The stored messages, oldest first.
 */
export function mergeMessages(
  received: Message[],
  outgoing: OutgoingMessage[],
  senderId: string,
): Line[] {
  const arrived = new Set<string>();
  const incomplete = new Set<string>();
  const waiting = outgoing.filter((pending) => {
    const match = received.find((message) => !arrived.has(message.id) && isSame(message, pending));
    if (!match) return true;
    arrived.add(match.id);
    if (!pending.picture || match.hasPicture) return false;
    incomplete.add(match.id);
    return true;
  });
  return [
    ...received
      .filter(({ id }) => !incomplete.has(id))
      .map((message) => ({ key: message.id, createdAt: message.createdAt, message })),
    ...waiting.map((pending) => ({
      key: pending.key,
      createdAt: pending.createdAt,
      outgoing: pending,
    })),
  ];

  function isSame(message: Message, pending: OutgoingMessage): boolean {
    if (pending.id) return message.id === pending.id;
    return (
      message.sender.id === senderId &&
      message.number > pending.after &&
      message.content === pending.content
    );
  }
}

/** Groups messages by date in the user's time zone. */
export function groupByDay(lines: Line[]): DayGroup[] {
  const days: DayGroup[] = [];
  for (const line of lines) {
    const day = localDate(parseUtc(line.createdAt));
    const last = days.at(-1);
    if (last?.day === day) last.lines.push(line);
    else days.push({ day, lines: [line] });
  }
  return days;
}

/** Returns the ID of the oldest unread incoming message, or an empty string. */
export function firstUnreadId(received: Message[], readerId: string): string {
  return received.find((message) => !message.isRead && message.sender.id !== readerId)?.id ?? "";
}
