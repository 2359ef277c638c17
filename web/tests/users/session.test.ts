import { beforeEach, expect, it, vi } from "vitest";

const api = vi.hoisted(() => ({ PUT: vi.fn(), DELETE: () => new Promise(() => {}) }));
vi.mock("openapi-fetch", () => ({ default: () => api }));
vi.mock("@/api/request", () => ({}));
vi.stubGlobal("window", new EventTarget());
vi.stubGlobal(
  "BroadcastChannel",
  class {
    postMessage() {}
  },
);
vi.stubGlobal("sessionStorage", { clear() {}, removeItem() {} });

beforeEach(() => {
  const store = new Map([["signed-in", "yes"]]);
  vi.stubGlobal("localStorage", {
    getItem: (name: string) => store.get(name) ?? null,
    setItem: store.set.bind(store),
    removeItem: store.delete.bind(store),
  });
  api.PUT.mockResolvedValue({ data: { id: "ada", accessToken: "a", expiresIn: 300 } });
});

async function newPage() {
  vi.resetModules();
  const page = await import("@/users/session");
  await page.restoreSession();
  return page;
}

it.each([
  [401, ""],
  [429, "ada"],
  [503, "ada"],
])("after a token refresh fails with %i, the user ID is '%s'", async (status, user) => {
  const page = await newPage();
  api.PUT.mockResolvedValue({ response: { status } });
  await page.refreshAccessToken();
  expect(page.userId.value).toBe(user);
});

it("does not restore a session that has a pending sign-out", async () => {
  localStorage.setItem("signing-out", "yes");
  expect((await newPage()).userId.value).toBe("");
});

it("stays signed out when an earlier token refresh completes late", async () => {
  const page = await newPage();
  let respond: (session: unknown) => void = () => undefined;
  api.PUT.mockReturnValue(new Promise((resolve) => (respond = resolve)));
  const refresh = page.refreshAccessToken();
  api.DELETE = async () => ({ response: { ok: true } });
  await page.signOut();
  respond({ data: { id: "ada", accessToken: "b", expiresIn: 300 } });
  expect([await refresh, page.userId.value]).toEqual(["", ""]);
});
