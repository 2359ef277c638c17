import { describe, expect, it, vi } from "vitest";
import type { Message } from "@/chat/queries";
import { byDay, firstUnread, merged, type Outgoing } from "@/chat/thread";

vi.mock("@/chat/clock", () => ({ dayOf: (moment: Date) => moment.toISOString().slice(0, 10) }));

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

function outgoing(change: Partial<Outgoing> = {}): Outgoing {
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

const keys = (received: Message[], sent: Outgoing[]) =>
  merged(received, sent, ME).map((line) => line.key);

describe("merged", () => {
  it("puts what is on its way last", () => {
    expect(keys([message(1)], [outgoing()])).toEqual(["message-1", "key"]);
  });

  it("shows a message once that came back before its sender heard of it", () => {
    expect(keys([message(1), message(2)], [outgoing()])).toEqual(["message-1", "message-2"]);
  });

  it("takes the same words of before, or of the other one, for another message", () => {
    expect(keys([message(2)], [outgoing({ after: 2 })])).toEqual(["message-2", "key"]);
    expect(keys([message(2, {}, YOU)], [outgoing()])).toEqual(["message-2", "key"]);
  });

  it("shows the same words twice that were sent twice", () => {
    const twice = [outgoing(), outgoing({ key: "again" })];
    expect(keys([message(2)], twice)).toEqual(["message-2", "again"]);
  });

  it("goes by the id of a stored message, whatever became of its words", () => {
    const changed = message(2, { content: "other words" });
    expect(keys([changed], [outgoing({ id: "message-2" })])).toEqual(["message-2"]);
  });

  it("has a message on its way until its picture is there", () => {
    const pictured = outgoing({ picture: new File([], "picture.png") });
    expect(keys([message(2)], [pictured])).toEqual(["key"]);
    expect(keys([message(2, { hasPicture: true })], [pictured])).toEqual(["message-2"]);
  });
});

it("parts lines by day", () => {
  const late = message(1, { createdAt: "2026-10-23T23:59:00.000Z" });
  const early = message(2, { createdAt: "2026-10-24T00:01:00.000Z" });
  const days = byDay(merged([late, early, { ...early, id: "message-3" }], [], ME));
  expect(days.map(({ day, lines }) => [day, lines.length])).toEqual([
    ["2026-10-23", 1],
    ["2026-10-24", 2],
  ]);
});

it("finds where somebody left off", () => {
  const unread = { isRead: false };
  const received = [
    message(1),
    message(2, unread),
    message(3, unread, YOU),
    message(4, unread, YOU),
  ];
  expect(firstUnread(received, ME)).toBe("message-3");
  expect(firstUnread([message(1)], ME)).toBe("");
});
