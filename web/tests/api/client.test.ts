import { expect, it, vi } from "vitest";

const userId = vi.hoisted(() => ({ value: "" }));
vi.mock("@/users/session", () => ({ userId, accessToken: async () => "" }));

import { reach } from "@/api/answers";
import { beside } from "@/api/client";

const ADDRESS = "https://example.com/draft";

it.each([
  ["", 404],
  ["ada", 503],
])("tells the user '%s', who has no token, of what is not found by %i", async (user, status) => {
  userId.value = user;
  vi.stubGlobal("fetch", async () => new Response("", { status: 404 }));
  await expect(beside(ADDRESS)).rejects.toMatchObject({ status });
});

it.each([
  [401, false],
  [503, true],
])("tells whether a %i without a token leaves a doubt: %s", async (status, isInDoubt) => {
  userId.value = "ada";
  vi.stubGlobal("fetch", async () => new Response("", { status }));
  await expect(beside(ADDRESS)).rejects.toMatchObject({
    status: 503,
    isInDoubt,
    isTransient: true,
  });
});

it("gives up any request whose time is over", async () => {
  vi.spyOn(AbortSignal, "timeout").mockReturnValueOnce(AbortSignal.abort());
  vi.stubGlobal("fetch", async ({ signal }: Request) => signal.throwIfAborted());
  await expect(reach(new Request(ADDRESS))).rejects.toMatchObject({ status: 0 });
});
