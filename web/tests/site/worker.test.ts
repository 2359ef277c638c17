/** Runs public/sw.js as the frontend service serves it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { expect, it, vi } from "vitest";

const BRANDING = { name: "Luna", version: "v2", files: ["/assets/logo-v2.png"] };
const SCRIPT = readFileSync(join(import.meta.dirname, "../../public/sw.js"), "utf8").replace(
  /const BRANDING = .*/,
  `const BRANDING = ${JSON.stringify(BRANDING)};`,
);

function startWorker(shell: string) {
  const listeners = new Map<string, (event: object) => void>();
  const cache = { add: vi.fn(), put: vi.fn() };
  const showNotification = vi.fn();
  runInNewContext(SCRIPT, {
    self: {
      addEventListener: listeners.set.bind(listeners),
      skipWaiting: vi.fn(),
      registration: { showNotification },
    },
    caches: { open: async () => cache, match: async () => undefined },
    fetch: async () => new Response(shell),
  });
  const dispatch = (type: string, event = {}) =>
    new Promise((waitUntil) => listeners.get(type)?.({ ...event, waitUntil }));
  return { cache, showNotification, dispatch };
}

it("caches the logo with the shell", async () => {
  const { cache, dispatch } = startWorker("branding v2");
  await dispatch("install");
  expect(cache.add).toHaveBeenCalledWith("/assets/logo-v2.png");
  expect(cache.put).toHaveBeenCalledOnce();
});

it("does not cache the shell of a replica with another branding", async () => {
  const { cache, dispatch } = startWorker("branding v1");
  await expect(dispatch("install")).rejects.toThrow("different branding");
  expect(cache.put).not.toHaveBeenCalled();
});

it.each([
  [{ title: "Sole" }, "Sole"],
  [{}, "Luna"],
])("shows the push message %o with the title %s", async (payload, title) => {
  const { showNotification, dispatch } = startWorker("");
  await dispatch("push", { data: { json: () => payload } });
  expect(showNotification).toHaveBeenCalledWith(title, expect.anything());
});
