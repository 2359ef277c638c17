import { PiniaColada, useQuery } from "@pinia/colada";
import { createPinia } from "pinia";
import { expect, it, vi } from "vitest";
import { createApp, effectScope } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "ada" } }));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/messages", () => ({ tell: vi.fn() }));
vi.useFakeTimers();

import { useOptimisticUpdate } from "@/api/optimistic";

const after = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const failsAfter = (ms: number) => after(ms).then(() => Promise.reject(new Error()));

/** A list that is read, and empty, with the means to add to it. */
async function list(send: (item: string) => Promise<unknown>) {
  const read = vi.fn<() => Promise<string[]>>().mockResolvedValue([]);
  const key = () => ["likes", "ada"];
  const use = () => ({
    ...useQuery({ key, query: read }),
    add: useOptimisticUpdate<string[], string>({
      key,
      apply: (items = [], item) => [...items, item],
      send,
      isCostly: true,
    }).mutate,
  });
  const app = createApp({}).use(createPinia()).use(PiniaColada, {});
  const used = effectScope().run(() => app.runWithContext(use)) as ReturnType<typeof use>;
  await used.refresh();
  return { ...used, read };
}

it("takes back each change that fails, and no other, without a network", async () => {
  const { data, add, read } = await list((item) => failsAfter(item === "first" ? 10 : 20));
  read.mockRejectedValue(new Error());
  add("first");
  add("second");
  await vi.advanceTimersByTimeAsync(10);
  expect(data.value).toEqual(["second"]);
  await vi.advanceTimersByTimeAsync(10);
  expect(data.value).toEqual([]);
});

it("shows a change that arrived though its answer did not", async () => {
  const { data, add, read } = await list(() => failsAfter(10));
  read.mockResolvedValue(["night"]);
  add("night");
  await vi.advanceTimersByTimeAsync(10);
  expect(data.value).toEqual(["night"]);
});

it("lets no earlier read undo a change, and makes up for that read", async () => {
  const { data, add, read, refetch } = await list(() => after(20));
  read.mockReturnValueOnce(after(10).then(() => ["other"])).mockResolvedValue(["other", "night"]);
  void refetch();
  add("night");
  await vi.advanceTimersByTimeAsync(10);
  expect(data.value).toEqual(["night"]);
  await vi.advanceTimersByTimeAsync(10);
  expect(data.value).toEqual(["other", "night"]);
});

it("does not read what is costly after a change that went well", async () => {
  const { data, add, read } = await list(() => after(10));
  add("night");
  await vi.advanceTimersByTimeAsync(10);
  expect(data.value).toEqual(["night"]);
  expect(read).toHaveBeenCalledOnce();
});
