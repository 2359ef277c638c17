import { expect, it, vi } from "vitest";

const { device, onSignOut } = vi.hoisted(() => ({ device: new Map(), onSignOut: vi.fn() }));
vi.mock("@/users/session", () => ({ userId: { value: "me" }, onSignOut }));
vi.mock("@/kit/ownStorage", () => ({
  keepOwn: device.set.bind(device),
  own: device.get.bind(device),
}));
const tab = new Map();
vi.stubGlobal("sessionStorage", {
  getItem: tab.get.bind(tab),
  setItem: tab.set.bind(tab),
  removeItem: tab.delete.bind(tab),
});

import { keep, kept, type Backup } from "@/events/editor/saving/backup";

const expire = onSignOut.mock.lastCall?.[0];

it("brings back what was typed after an expired session, not after another tab saved it", () => {
  const backup = { typed: { title: "Luna" } } as Backup;
  keep("night", backup);
  device.clear();
  expire();
  expect(kept("night")).toEqual(backup);
  device.clear();
  expect(kept("night")).toBeNull();
});
