import { PiniaColada, useQuery } from "@pinia/colada";
import { createPinia } from "pinia";
import { expect, it, vi } from "vitest";
import { createApp, effectScope } from "vue";

const { usePushes, onSignOut } = vi.hoisted(() => ({ usePushes: vi.fn(), onSignOut: vi.fn() }));
vi.mock("@/notifications/live", () => ({
  usePushes,
  changesTickets: ({ event }: { event: string }) => event === "notification-v2",
}));
vi.mock("@/users/session", () => ({ onSignOut }));
vi.useFakeTimers();

import { useCacheUpkeep } from "@/site/queryCache";

const app = createApp({}).use(createPinia()).use(PiniaColada, {});
app.runWithContext(useCacheUpkeep);
const push = usePushes.mock.lastCall?.[0];
const signOut = onSignOut.mock.lastCall?.[0];

function shown(name: string, query: () => Promise<number>, about = "chat") {
  const scope = effectScope();
  const read = () => useQuery({ key: [about, name], query, gcTime: 60_000 });
  return { scope, ...(scope.run(() => app.runWithContext(read)) as ReturnType<typeof read>) };
}

it("reads what a push told of, though the first try fails", async () => {
  const query = vi.fn().mockResolvedValue(1);
  const { data, refresh } = shown("messages", query);
  await refresh();
  query.mockRejectedValueOnce(new Error()).mockResolvedValue(2);
  push({ event: "message" });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(data.value).toBe(2);
});

it("follows pushes long after somebody signed out and in again", async () => {
  const query = vi.fn().mockResolvedValue(1);
  const before = shown("unread", query);
  await before.refresh();
  signOut();
  before.scope.stop();
  const { data, refresh } = shown("unread", query);
  await refresh();
  await vi.advanceTimersByTimeAsync(61_000);
  query.mockResolvedValue(2);
  push({ event: "message" });
  await vi.advanceTimersByTimeAsync(0);
  expect(data.value).toBe(2);
});

it.each(["events", "ticketing"])("reads %s anew when a night has changed", async (about) => {
  const query = vi.fn().mockResolvedValueOnce(1).mockResolvedValue(2);
  const { data, refresh } = shown("night", query, about);
  await refresh();
  push({ event: "notification-v2", data: { metadata: { eventId: "night" } } });
  await vi.advanceTimersByTimeAsync(0);
  expect(data.value).toBe(2);
});
