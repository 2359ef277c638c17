import { beforeEach, expect, it, vi } from "vitest";

const api = vi.hoisted(() => ({ PUT: vi.fn(), DELETE: () => new Promise(() => {}) }));
vi.mock("openapi-fetch", () => ({ default: () => api }));
vi.mock("@/api/answers", () => ({}));
vi.stubGlobal("window", new EventTarget());
vi.stubGlobal(
  "BroadcastChannel",
  class {
    postMessage() {}
  },
);
vi.stubGlobal("sessionStorage", new Map());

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
  await page.restore();
  return page;
}

it.each([
  [401, ""],
  [429, "ada"],
  [503, "ada"],
])("has, after a renewal that was answered %i, the user '%s'", async (status, user) => {
  const page = await newPage();
  api.PUT.mockResolvedValue({ response: { status } });
  await page.renew();
  expect(page.userId.value).toBe(user);
});

it("does not go on with a session whose end the page before had asked for", async () => {
  localStorage.setItem("signing-out", "yes");
  expect((await newPage()).userId.value).toBe("");
});

it("stays signed out when a renewal of before is answered", async () => {
  const page = await newPage();
  let answer: (session: unknown) => void = () => undefined;
  api.PUT.mockReturnValue(new Promise((resolve) => (answer = resolve)));
  const renewal = page.renew();
  api.DELETE = async () => ({ response: { ok: true } });
  await page.signOut();
  answer({ data: { id: "ada", accessToken: "b", expiresIn: 300 } });
  expect([await renewal, page.userId.value]).toEqual(["", ""]);
});
