import { beforeEach, expect, it, vi } from "vitest";
import { effectScope } from "vue";

const { POST, leaving } = vi.hoisted(() => {
  vi.stubGlobal("window", new EventTarget());
  return { POST: vi.fn(), leaving: [] as (() => void)[] };
});
vi.mock("@/api/client", () => ({
  chat: { POST, PUT: () => Promise.reject(new Error()) },
  body: (answer: unknown) => answer,
}));
vi.mock("@/kit/language", () => ({}));
vi.mock("@/users/session", () => ({ userId: {}, onSignOut: leaving.push.bind(leaving) }));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({ mutate: mutation }),
  useQueryCache() {},
}));

import { Failure } from "@/api/failure";
import { queued } from "@/api/queue";
import { useOutgoing } from "@/chat/outgoing";
import type { Message } from "@/chat/queries";
import { merged } from "@/chat/thread";

const thread = effectScope().run(() => useOutgoing("club")) as ReturnType<typeof useOutgoing>;
const signOut = () => leaving.forEach((call) => call());
const write = (content: string) => thread.send({ content, conversationId: "c", after: 0 });
const sent = () => queued("chat", async () => POST.mock.calls.map(([, { body }]) => body.content));

beforeEach(() => {
  signOut();
  POST.mockReset().mockResolvedValue({ id: "m", conversationId: "c" });
});

it("sends nothing that waited when its writer signed out", async () => {
  POST.mockImplementationOnce(async () => (signOut(), { id: "m" }));
  ["one", "two"].forEach(write);
  expect(await sent()).toEqual(["one"]);
});

it("lets no message overtake one that was lost", async () => {
  POST.mockRejectedValueOnce(new Failure(429, ""));
  ["one", "two"].forEach(write);
  expect(await sent()).toEqual(["one"]);
  write("three");
  expect(await sent()).toEqual(["one", "one", "two", "three"]);
});

it("holds no words back for a picture that cannot be stored", async () => {
  thread.send({ content: "look", conversationId: "c", after: 0, picture: new File([], "p") });
  await sent();
  write("two");
  expect(await sent()).toEqual(["look", "two"]);
});

it("shows a message that failed beside an earlier one with the same words", async () => {
  POST.mockResolvedValueOnce({ id: "m" }).mockRejectedValue(new Failure(429, ""));
  ["ok", "ok"].forEach(write);
  await sent();
  const received = [{ id: "m", number: 1, content: "ok", sender: { id: "me" } } as Message];
  thread.forget(received);
  expect(merged(received, thread.outgoing.value, "me")).toHaveLength(2);
});

it("warns before the page is left with a message on its way", async () => {
  const mayLeave = () => window.dispatchEvent(new Event("beforeunload", { cancelable: true }));
  write("one");
  expect(mayLeave()).toBe(false);
  await sent();
  expect(mayLeave()).toBe(true);
});
