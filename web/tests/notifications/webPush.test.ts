import { expect, it, vi } from "vitest";

const { PUT } = vi.hoisted(() => ({ PUT: vi.fn() }));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  notifications: { GET: () => ({ publicKey: "-_8" }), PUT },
}));
vi.mock("@/kit/language", () => ({ language: { value: "en" } }));
vi.mock("@/kit/storage", () => ({ deviceStorage: { getItem: () => "anna" } }));
vi.mock("@/users/session", () => ({ onDeliberateSignOut: vi.fn(), userId: { value: "anna" } }));

import { resumeWebPush } from "@/notifications/webPush";

it.each([
  { key: [0xfb, 0xff], unsubscriptions: 0 },
  { key: [1, 2], unsubscriptions: 1 },
])("subscribes again only if the server's key changed: $key", async ({ key, unsubscriptions }) => {
  const unsubscribe = vi.fn();
  const options = { applicationServerKey: new Uint8Array(key).buffer };
  const pushManager = {
    getSubscription: () => ({ options, unsubscribe }),
    subscribe: () => ({ toJSON: () => ({ endpoint: "https://push.example" }) }),
  };
  vi.stubGlobal("Notification", { permission: "granted" });
  vi.stubGlobal("navigator", { serviceWorker: { register: vi.fn(), ready: { pushManager } } });
  PUT.mockClear();

  await resumeWebPush();

  expect(unsubscribe).toHaveBeenCalledTimes(unsubscriptions);
  expect(PUT).toHaveBeenCalledOnce();
});
