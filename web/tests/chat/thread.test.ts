import { describe, expect, it, vi } from "vitest";
import type { Message } from "@/chat/queries";
import { groupByDay, firstUnreadId, mergeMessages, type OutgoingMessage } from "@/chat/thread";

vi.mock("@/chat/timestamps", () => ({
  localDate: (moment: Date) => moment.toISOString().slice(0, 10),
}));

const ME = "me";
const YOU = "you";

function message(number: number, change: Partial<Message> = {}, sender = ME): Message {
  return {
    id: `message-${number}`,
    conversationId: "conversation",
    sender: { id: sender, name: sender, username: "", avatar: "" },
    content: `words ${number}`,
    createdAt: "2026-10-23T20:00:00.000Z",
    isRead: true,
    number,
    hasPicture: false,
    ...change,
  };
}

function outgoing(change: Partial<OutgoingMessage> = {}): OutgoingMessage {
  return {
    key: "key",
    partnerId: YOU,
    conversationId: "conversation",
    content: "words 2",
    createdAt: "2026-10-23T20:01:00.000Z",
    after: 1,
    ...change,
  };
}

const keys = (received: Message[], sent: OutgoingMessage[]) =>
  mergeMessages(received, sent, ME).map((line) => line.key);

describe("mergeMessages", () => {
  it("lists pending messages last", () => {
    expect(keys([message(1)], [outgoing()])).toEqual(["message-1", "key"]);
  });

  it("does not duplicate a message that is fetched before its send completes", () => {
    expect(keys([message(1), message(2)], [outgoing()])).toEqual(["message-1", "message-2"]);
  });

  it("does not match an older or incoming message with the same text", () => {
    expect(keys([message(2)], [outgoing({ after: 2 })])).toEqual(["message-2", "key"]);
    expect(keys([message(2, {}, YOU)], [outgoing()])).toEqual(["message-2", "key"]);
  });

  it("shows both messages when the same text is sent twice", () => {
    const twice = [outgoing(), outgoing({ key: "again" })];
    expect(keys([message(2)], twice)).toEqual(["message-2", "again"]);
  });

  it("matches a stored message by ID even if its text was edited", () => {
    const changed = message(2, { content: "other words" });
    expect(keys([changed], [outgoing({ id: "message-2" })])).toEqual(["message-2"]);
  });

  it("keeps a message pending until its picture is uploaded", () => {
    const withPicture = outgoing({ picture: new File([], "picture.png") });
    expect(keys([message(2)], [withPicture])).toEqual(["key"]);
    expect(keys([message(2, { hasPicture: true })], [withPicture])).toEqual(["message-2"]);
  });
});

it("groups messages by day", () => {
  const late = message(1, { createdAt: "2026-10-23T23:59:00.000Z" });
  const early = message(2, { createdAt: "2026-10-24T00:01:00.000Z" });
  const days = groupByDay(mergeMessages([late, early, { ...early, id: "message-3" }], [], ME));
  expect(days.map(({ day, lines }) => [day, lines.length])).toEqual([
    ["2026-10-23", 1],
    ["2026-10-24", 2],
  ]);
});

it("finds the first unread incoming message", () => {
  const unread = { isRead: false };
  const received = [
    message(1),
    message(2, unread),
    message(3, unread, YOU),
    message(4, unread, YOU),
  ];
  expect(firstUnreadId(received, ME)).toBe("message-3");
  expect(firstUnreadId([message(1)], ME)).toBe("");
});
