import { beforeEach, expect, it, vi } from "vitest";
import { effectScope } from "vue";

const { POST, signOutListeners } = vi.hoisted(() => {
  vi.stubGlobal("window", new EventTarget());
  return { POST: vi.fn(), signOutListeners: [] as (() => void)[] };
});
vi.mock("@/api/client", () => ({
  chat: { POST, PUT: () => Promise.reject(new Error()) },
  body: (response: unknown) => response,
}));
vi.mock("@/kit/language", () => ({}));
vi.mock("@/users/session", () => ({
  userId: {},
  onSignOut: signOutListeners.push.bind(signOutListeners),
}));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({ mutate: mutation }),
  useQueryCache() {},
}));

import { ApiError } from "@/api/errors";
import { enqueue } from "@/api/queue";
import { useOutgoing } from "@/chat/outgoing";
import type { Message } from "@/chat/queries";
import { mergeMessages } from "@/chat/thread";

const thread = effectScope().run(() => useOutgoing("club")) as ReturnType<typeof useOutgoing>;
const signOut = () => signOutListeners.forEach((callback) => callback());
const write = (content: string) => thread.send({ content, conversationId: "c", after: 0 });
const sent = () => enqueue("chat", async () => POST.mock.calls.map(([, { body }]) => body.content));

beforeEach(() => {
  signOut();
  POST.mockReset().mockResolvedValue({ id: "m", conversationId: "c" });
});

it("drops queued messages when the sender signs out", async () => {
  POST.mockImplementationOnce(async () => (signOut(), { id: "m" }));
  ["one", "two"].forEach(write);
  expect(await sent()).toEqual(["one"]);
});

it("resends a failed message before sending later messages", async () => {
  POST.mockRejectedValueOnce(new ApiError(429, ""));
  ["one", "two"].forEach(write);
  expect(await sent()).toEqual(["one"]);
  write("three");
  expect(await sent()).toEqual(["one", "one", "two", "three"]);
});

it("does not block later messages when a picture upload fails", async () => {
  thread.send({ content: "look", conversationId: "c", after: 0, picture: new File([], "p") });
  await sent();
  write("two");
  expect(await sent()).toEqual(["look", "two"]);
});

it("keeps a failed message whose text matches an earlier delivered message", async () => {
  POST.mockResolvedValueOnce({ id: "m" }).mockRejectedValue(new ApiError(429, ""));
  ["ok", "ok"].forEach(write);
  await sent();
  const received = [{ id: "m", number: 1, content: "ok", sender: { id: "me" } } as Message];
  thread.removeDelivered(received);
  expect(mergeMessages(received, thread.outgoing.value, "me")).toHaveLength(2);
});

it("warns before unloading the page while a message is pending", async () => {
  const mayLeave = () => window.dispatchEvent(new Event("beforeunload", { cancelable: true }));
  write("one");
  expect(mayLeave()).toBe(false);
  await sent();
  expect(mayLeave()).toBe(true);
});
