/** A promoter's ref survives a detour, and stays with its organizer. */
import { beforeEach, expect, it, vi } from "vitest";
import { effectScope, nextTick, reactive } from "vue";

const route = reactive({ name: "event", params: { id: "" }, query: {}, hash: "" });
vi.mock("vue-router", () => ({
  useRoute: () => route,
  useRouter: () => ({ replace: (to: object) => Object.assign(route, to) }),
}));

const channels: BroadcastChannel[] = [];
vi.mock("@/kit/tabs", () => ({
  openTabChannel: () => {
    const channel = {} as BroadcastChannel;
    channel.postMessage = (data: unknown) => {
      for (const other of channels)
        if (other !== channel) other.onmessage?.(new MessageEvent("message", { data }));
    };
    channels.push(channel);
    return channel;
  },
}));

const items = new Map<string, string>();
let app: typeof import("@/kit/promoterRef");
let page = effectScope();

async function reload(): Promise<void> {
  channels.length = 0;
  await openTab();
}

async function openTab(): Promise<void> {
  page.stop();
  vi.resetModules();
  app = await import("@/kit/promoterRef");
}

/** Opens an event of an organizer, and returns the query that it ends up with. */
async function open(id: string, organizerId: string, query = {}) {
  Object.assign(route, { params: { id }, query });
  await nextTick();
  page.stop();
  page = effectScope();
  page.run(() => app.useRememberedRef(() => organizerId));
  vi.runAllTimers();
  return route.query;
}

beforeEach(async () => {
  items.clear();
  vi.stubGlobal("sessionStorage", {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => items.set(key, value),
    removeItem: (key: string) => items.delete(key),
  });
  vi.useFakeTimers();
  await reload();
});

it("restores the ref on the pages of its organizer, and on no others", async () => {
  await open("friday", "club", { ref: "gianni" });
  expect(await open("gig", "rival")).toEqual({});
  await open("rave", "other", { ref: "zoe" });
  expect(await open("gig", "rival")).toEqual({});
  expect(await open("friday", "club", { source: "feed" })).toEqual({
    source: "feed",
    ref: "gianni",
  });
});

it("keeps the ref across a reload, but not after the last tab has closed", async () => {
  await open("friday", "club", { ref: "gianni" });
  await reload();
  expect(await open("friday", "club")).toEqual({ ref: "gianni" });
  items.clear();
  await reload();
  expect(await open("friday", "club")).toEqual({});
});

it("forgets the ref when the buyer follows a campaign's link", async () => {
  await open("friday", "club", { ref: "gianni" });
  expect(await open("saturday", "club", { source: "campaign" })).toEqual({ source: "campaign" });
  expect(await open("friday", "club")).toEqual({});
});

it("gets the ref from a tab that is still open", async () => {
  await open("friday", "club", { ref: "gianni" });
  items.clear();
  await openTab();
  expect(await open("friday", "club")).toEqual({ ref: "gianni" });
});
