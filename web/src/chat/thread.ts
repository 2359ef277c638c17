/** What a thread shows: messages that were received, those on their way, and their days. */
import { dayOf } from "@/chat/clock";
import type { Message } from "@/chat/queries";
import { instant } from "@/kit/time";

/** A message on its way; the same `key` with every try. */
export interface Outgoing {
  key: string;
  partnerId: string;
  conversationId: string;
  content: string;
  eventId?: string;
  picture?: File;
  createdAt: string;
  /** The number of the newest message when it was written: its own is higher. */
  after: number;
  /** Whether its words are stored; its picture may still be missing. */
  isPlaced?: boolean;
  /** Its id, once it is stored. */
  id?: string;
  /** Why it has to be sent again; where it is `refused` or the other has `closed`, in vain. */
  problem?: "lost" | "refused" | "closed";
}

/** One message of a thread: received, or on its way. */
export type Line =
  | { key: string; createdAt: string; message: Message; outgoing?: undefined }
  | { key: string; createdAt: string; outgoing: Outgoing; message?: undefined };

export interface Day {
  /** As `2026-10-23`, by the reader's clock. */
  day: string;
  lines: Line[];
}

/**
 * Returns the lines of a thread, each message once.
 *
 * What was sent may come back before its sender hears that it is stored, or without them ever
 * hearing it. Until its picture is there, too, it is still on its way.
 *
 * @param received oldest first.
 */
export function merged(received: Message[], outgoing: Outgoing[], senderId: string): Line[] {
  const arrived = new Set<string>();
  const incomplete = new Set<string>();
  const waiting = outgoing.filter((one) => {
    const twin = received.find((message) => !arrived.has(message.id) && isSame(message, one));
    if (!twin) return true;
    arrived.add(twin.id);
    if (!one.picture || twin.hasPicture) return false;
    incomplete.add(twin.id);
    return true;
  });
  return [
    ...received
      .filter(({ id }) => !incomplete.has(id))
      .map((message) => ({ key: message.id, createdAt: message.createdAt, message })),
    ...waiting.map((one) => ({ key: one.key, createdAt: one.createdAt, outgoing: one })),
  ];

  function isSame(message: Message, one: Outgoing): boolean {
    if (one.id) return message.id === one.id;
    return (
      message.sender.id === senderId &&
      message.number > one.after &&
      message.content === one.content
    );
  }
}

/** Returns lines by the day of the reader's clock on which they were written. */
export function byDay(lines: Line[]): Day[] {
  const days: Day[] = [];
  for (const line of lines) {
    const day = dayOf(instant(line.createdAt));
    const last = days.at(-1);
    if (last?.day === day) last.lines.push(line);
    else days.push({ day, lines: [line] });
  }
  return days;
}

/** Returns the id of the oldest message that its reader has not read, empty for none. */
export function firstUnread(received: Message[], readerId: string): string {
  return received.find((one) => !one.isRead && one.sender.id !== readerId)?.id ?? "";
}
