import { PiniaColada, useQuery } from "@pinia/colada";
import { createPinia } from "pinia";
import { expect, it, vi } from "vitest";
import { createApp, effectScope } from "vue";

const { usePushes, useSignals, onSignOut } = vi.hoisted(() => ({
  usePushes: vi.fn(),
  useSignals: vi.fn(),
  onSignOut: vi.fn(),
}));
vi.mock("@/notifications/realtime", () => ({
  usePushes,
  useSignals,
  affectsTickets: ({ event }: { event: string }) => event === "notification-v2",
}));
vi.mock("@/users/session", () => ({ onSignOut }));
vi.useFakeTimers();

import { ApiError } from "@/api/errors";
import { useCacheInvalidation } from "@/site/queryCache";
import { acting, type Membership } from "@/teams/acting";

const app = createApp({}).use(createPinia()).use(PiniaColada, {});
app.runWithContext(useCacheInvalidation);
const push = usePushes.mock.lastCall?.[0];
const signal = useSignals.mock.lastCall?.[0];
const signOut = onSignOut.mock.lastCall?.[0];

function mountQuery(name: string, query: () => Promise<number>, keyPrefix = "chat") {
  const scope = effectScope();
  const read = () => useQuery({ key: [keyPrefix, name], query, gcTime: 60_000 });
  return { scope, ...(scope.run(() => app.runWithContext(read)) as ReturnType<typeof read>) };
}

it("retries a failed refetch after a pushed message", async () => {
  const query = vi.fn().mockResolvedValue(1);
  const { data, refresh } = mountQuery("messages", query);
  await refresh();
  query.mockRejectedValueOnce(new Error()).mockResolvedValue(2);
  push({ event: "message" });
  await vi.advanceTimersByTimeAsync(1_000);
  expect(data.value).toBe(2);
});

it.each([
  ["events", 404, undefined],
  ["users", 404, undefined],
  ["events", 503, 1],
  ["ticketing", 404, 1],
])("after a refetch of %s fails with %i, the data is %s", async (keyPrefix, status, expected) => {
  const query = vi.fn().mockResolvedValue(1);
  const { data, error, refetch, scope } = mountQuery(String(status), query, keyPrefix);
  await refetch();
  query.mockRejectedValueOnce(new ApiError(status, ""));
  await refetch();
  expect(data.value).toBe(expected);
  expect(error.value).toMatchObject({ status });
  scope.stop();
});

it("still refetches on pushes after the previous session's cache entries expire", async () => {
  const query = vi.fn().mockResolvedValue(1);
  const before = mountQuery("unread", query);
  await before.refresh();
  signOut();
  before.scope.stop();
  const { data, refresh } = mountQuery("unread", query);
  await refresh();
  await vi.advanceTimersByTimeAsync(61_000);
  query.mockResolvedValue(2);
  push({ event: "message" });
  await vi.advanceTimersByTimeAsync(0);
  expect(data.value).toBe(2);
});

it.each([
  ["resync", 2],
  ["typing", 1],
])("after a %s signal, a query has been fetched %i times", async (event, count) => {
  const query = vi.fn().mockResolvedValue(1);
  await mountQuery(event, query, "users").refresh();
  signal({ event });
  await vi.advanceTimersByTimeAsync(0);
  expect(query).toHaveBeenCalledTimes(count);
});

it.each(["events", "ticketing"])(
  "refetches %s queries when an event changes",
  async (keyPrefix) => {
    const query = vi.fn().mockResolvedValueOnce({ eventId: "night" }).mockResolvedValue(2);
    const { data, refresh } = mountQuery("slug", query, keyPrefix);
    await refresh();
    push({ event: "notification-v2", data: { metadata: { eventId: "night" } } });
    await vi.advanceTimersByTimeAsync(0);
    expect(data.value).toBe(2);
  },
);

it.each([
  ["ticketing", undefined],
  ["chat", 1],
])("after a change of team, a cached %s query starts with %s", async (keyPrefix, expected) => {
  const first = mountQuery("team", async () => 1, keyPrefix);
  await vi.advanceTimersByTimeAsync(0);
  first.scope.stop();
  acting.value = { organizationId: keyPrefix } as Membership;
  expect(mountQuery("team", async () => 2, keyPrefix).data.value).toBe(expected);
});
